// The portal's own rules for oxlint.

const effect = 'CallExpression[callee.name=/^use(Layout|Insertion)?Effect$/] > :function';

/** Whether the value of an expression can be what a call returns. */
function isCall(node) {
  switch (node?.type) {
    case 'CallExpression': return true;
    case 'ChainExpression': return isCall(node.expression);
    case 'ConditionalExpression': return isCall(node.consequent) || isCall(node.alternate);
    case 'LogicalExpression': return isCall(node.left) || isCall(node.right);
    default: return false;
  }
}

// Types don't catch this: they still say void when browsers begin to return a promise, as from scrollIntoView().
const effectReturnsNoCall = {
  create(context) {
    const functionOf = (node) => (node.type.includes('Function') ? node : functionOf(node.parent));
    const effects = new Set();
    const check = (node) => {
      if (isCall(node)) context.report({ node, message: 'React calls what an effect returns. Write `() => { f(); }`, and return a cleanup as `() => stop()`.' });
    };
    return {
      [effect](node) {
        effects.add(node);
        check(node.body);
      },
      ReturnStatement(node) {
        if (effects.has(functionOf(node))) check(node.argument);
      },
    };
  },
};

export default { meta: { name: 'portal' }, rules: { 'effect-returns-no-call': effectReturnsNoCall } };
