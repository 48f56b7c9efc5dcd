// The manual's color scheme, code blocks and search. Its pages can be read without this script.

const darkSystem = matchMedia('(prefers-color-scheme: dark)');

/** Marks the page as the portal does, with the scheme that was chosen there or else the system's. */
function setScheme() {
  let scheme = darkSystem.matches ? 'dark' : 'light';
  try {
    const chosen = localStorage.getItem('mantine-color-scheme-value');
    if (chosen === 'light' || chosen === 'dark') scheme = chosen;
  } catch {
    // Without storage the system's scheme applies.
  }
  document.documentElement.dataset.mantineColorScheme = scheme;
}

setScheme();
darkSystem.addEventListener('change', setScheme);

const mostResults = 30;
let index;

/** Loads the passages once, when somebody first searches. */
function passages() {
  index ??= fetch('/docs/search.json').then((response) => {
    if (!response.ok) throw new Error(`status ${response.status}`);
    return response.json();
  }).catch((error) => {
    index = undefined;
    throw error;
  });
  return index;
}

/** The verb "check out" and its noun find each other. */
function plain(text) {
  return text.toLowerCase().replaceAll(/\bcheck out\b/g, 'checkout');
}

/** Words of a question that its answer needn't have. */
const filler = new Set('a an the i my our we how what who why where do does can is are was has to of for'.split(' '));

/** "Closing" finds "close", and "roles" finds "role". */
function stem(word) {
  return word.replace(/^([a-z]{4,}?)(?:ing|ed|es|e|s)$/, '$1');
}

/** Returns the passages that have all words. Headings and the whole phrase count most, and the reader's own part comes first. */
function find(all, typed) {
  const part = location.pathname.replace('/api/', '/').split('/')[2];
  const phrase = plain(typed.join(' '));
  const telling = phrase.split(' ').filter((word) => !filler.has(word));
  const words = (telling.length > 0 ? telling : [phrase]).map(stem);
  const seen = new Set(); // a route can be in several readers' parts
  return all.map((passage) => {
    const [heading, place, text] = [passage.heading, passage.place, passage.text].map(plain);
    const scores = words.map((word) => 2 * place.includes(word) + (heading.includes(word) ? 9 : Math.min(3, text.split(word).length - 1)));
    const bonus = (heading.includes(phrase) ? 16 : 8 * text.includes(phrase)) + heading.startsWith(phrase)
      + 3 * passage.url.split(/[/#]/).includes(part) + 2 * !passage.url.startsWith('/docs/api');
    return { passage, score: scores.includes(0) ? 0 : scores.reduce((a, b) => a + b, bonus) };
  }).filter((hit) => hit.score > 0).sort((a, b) => b.score - a.score).map((hit) => hit.passage)
    .filter(({ heading, text }) => !seen.has(heading + text) && seen.add(heading + text));
}

function element(name, properties, ...children) {
  const made = Object.assign(document.createElement(name), properties);
  made.append(...children);
  return made;
}

function result({ url, heading, place, text }, word) {
  const at = text.toLowerCase().indexOf(word);
  const from = at < 60 ? 0 : text.lastIndexOf(' ', at - 40) + 1;
  const excerpt = `${from > 0 ? '… ' : ''}${text.slice(from, from + 180)}${text.length > from + 180 ? ' …' : ''}`;
  return element('li', {}, element('a', { href: url }, heading), element('small', {}, place), element('span', {}, excerpt));
}

function highlight(code, language) {
  if (window.hljs?.getLanguage(language)) code.innerHTML = hljs.highlight(code.textContent, { language, ignoreIllegals: true }).value;
}

/** Copies text without its last line break, so that a shell waits before it runs the last command. */
function copyButton(text) {
  const button = element('button', { type: 'button', ariaLive: 'polite' }, 'Copy');
  let timer;
  button.addEventListener('click', async () => {
    button.textContent = await navigator.clipboard.writeText(text.trimEnd()).then(() => 'Copied', () => 'Not copied');
    clearTimeout(timer);
    timer = setTimeout(() => { button.textContent = 'Copy'; }, 2000);
  });
  return button;
}

/** To the shell, the JSON body of a request is one string. */
function highlightBodies(figure) {
  for (const string of figure.querySelectorAll('.hljs-string')) {
    if (!string.textContent.startsWith("'{")) continue;
    while (string.nextSibling instanceof Element) string.append(string.nextSibling); // a variable, and the rest of the body
    if (!string.textContent.endsWith("'")) continue;
    const body = element('span', {}, string.textContent.slice(1, -1));
    highlight(body, 'json');
    string.replaceWith("'", body, "'");
  }
}

/** In a console block, only the commands are code: neither the prompts nor the output. */
function enhance(figure) {
  const { language } = figure.dataset;
  const code = [...figure.querySelectorAll(language === 'console' ? 'kbd' : 'code')];
  for (const part of code) highlight(part, language === 'console' ? 'sh' : language);
  highlightBodies(figure);
  for (const output of figure.querySelectorAll(language === 'reply' ? 'code' : 'samp')) {
    if (/^\{/m.test(output.textContent)) highlight(output, 'json');
  }
  // A page without HTTPS has no clipboard, except on localhost.
  if (language !== 'reply' && navigator.clipboard) figure.firstChild.append(copyButton(code.map((part) => part.textContent).join('')));
}

document.addEventListener('DOMContentLoaded', () => {
  document.querySelectorAll('figure:not(.reference h2 + figure)').forEach(enhance); // an operation's route is a part of its heading
  const input = document.getElementById('Search');
  const results = document.getElementById('Results');
  const [, status, list] = results.children;

  async function search() {
    const query = input.value;
    const words = query.toLowerCase().replace(/\?\s*$/, '').split(/\s+/).filter(Boolean);
    results.hidden = words.length === 0;
    if (results.hidden) return;
    window.scrollTo(0, 0);
    try {
      const all = await passages();
      if (input.value !== query) return;
      const found = find(all, words);
      list.replaceChildren(...found.slice(0, mostResults).map((passage) => result(passage, stem(words.find((word) => !filler.has(word)) ?? words[0]))));
      status.textContent = found.length > mostResults ? `The best ${mostResults} of ${found.length} results` : `${found.length || 'No'} result${found.length === 1 ? '' : 's'}`;
    } catch {
      status.textContent = 'The search could not be loaded. Check your connection and type again.';
    }
  }

  input.addEventListener('input', search);
  input.addEventListener('keydown', (event) => {
    if (event.key === 'Enter' && !results.hidden) list.querySelector('a')?.click();
  });
  document.addEventListener('keydown', (event) => {
    if (event.key !== '/' || event.target === input) return;
    event.preventDefault();
    input.select();
  });
  // A link to a heading of this page loads nothing, and the results would cover the heading.
  document.addEventListener('click', (event) => {
    if (event.target.closest('a')?.pathname === location.pathname && !event.ctrlKey && !event.metaKey) results.hidden = true;
  });
  const contents = document.getElementById('Contents');
  const current = contents.querySelector('[aria-current]')?.offsetTop ?? 0;
  if (current > contents.clientHeight * 0.8) contents.scrollTop = current - contents.clientHeight / 3;
  input.value = new URLSearchParams(location.search).get('q') ?? '';
  void search();
});
