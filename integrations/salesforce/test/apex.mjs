// Evaluates constants and simple methods of the Apex source. Apex and JavaScript write literals,
// members, calls, ?:, ?. and ?? alike, so only collections and declarations need translating.
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import { runInNewContext } from "node:vm";

const require = createRequire(import.meta.url);
const apex = require("@apexdevtools/apex-parser");

export const APP = join(import.meta.dirname, "../force-app/main/default");

/** Returns the syntax tree of a class. Throws on a syntax error. */
export function parse(file) {
  return apex.ApexParserFactory.createParser(readFileSync(file, "utf8"), true).compilationUnit();
}

/** Returns the nodes of a grammar rule, such as "MethodDeclaration", below a node. */
export function all(node, rule) {
  const below = (node.children ?? []).flatMap((child) => all(child, rule));
  return node.constructor.name === `${rule}Context` ? [node, ...below] : below;
}

function translate(node) {
  if (node.symbol) return node.getText();
  switch (node.constructor.name) {
    case "NewExpressionContext": {
      const pairs = node.creator().mapCreatorRest()?.mapCreatorRestPair_list();
      if (pairs) return `({${pairs.map((pair) => `[${pair.expression_list().map(translate).join("]:")}`)}})`;
      return `[${node.creator().setCreatorRest().expression_list().map(translate).join(",")}]`;
    }
    case "LocalVariableDeclarationContext":
      return `const ${translate(node.variableDeclarators())}`;
    default:
      return (node.children ?? []).map(translate).join(" ");
  }
}

const LIBRARY = `
  Number.prototype.intValue = function () { return Math.trunc(this); };
  Object.defineProperty(Object.prototype, "put", { value(key, value) { this[key] = value; } });
  String.prototype.contains = String.prototype.includes;
  Array.prototype.contains = Array.prototype.includes;
  const tokens = new Proxy({}, { get: (_, field) => field }), Cloud_License__c = tokens, Opportunity = tokens;
`;

/** Returns the named constants and methods of a class, and fails if one is missing. platform has the classes they call. */
export function load(className, names, platform = {}) {
  const tree = parse(join(APP, `classes/${className}.cls`));
  const constants = all(tree, "FieldDeclaration")
    .flatMap((field) => field.variableDeclarators().variableDeclarator_list())
    .filter((declarator) => names.includes(declarator.id().getText()))
    .map((declarator) => `const ${translate(declarator)};`);
  const methods = all(tree, "MethodDeclaration")
    .filter((method) => names.includes(method.id().getText()))
    .map((method) => {
      const parameters = all(method.formalParameters(), "FormalParameter").map((parameter) => parameter.id().getText());
      return `function ${method.id().getText()}(${parameters}) ${translate(method.block())}`;
    });
  return runInNewContext([LIBRARY, ...constants, ...methods, `({${names}})`].join("\n"), platform);
}

/** Returns the fields that the first query of a method selects. */
export function selectedBy(className, methodName) {
  const methods = all(parse(join(APP, `classes/${className}.cls`)), "MethodDeclaration");
  const [query] = all(
    methods.find((method) => method.id().getText() === methodName),
    "Query",
  );
  return query
    .selectList()
    .selectEntry_list()
    .map((entry) => entry.getText());
}
