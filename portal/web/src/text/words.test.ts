import ts from 'typescript';
import { expect, test } from 'vitest';

// The portals use the terms of docs/glossary.md.

/** A retired word, what to say instead, and the files whose readers know it from the API. */
const retired: [word: RegExp, instead: string, except?: RegExp][] = [
  [/turn(s|ed|ing)?( \w+)? away|(found|finds?) no seat/i, 'refused'],
  [/overage (now|usage)/i, 'overage seats, overage cost'],
  [/^(Commit|Generated)$|waiting for tenant/i, 'Committed; Active, Not delivered, Awaiting sign-up'],
  [/dashboard/i, 'Home'],
  [/^Audit$/, 'Audit log'],
  [/[Ee]-mail/, 'email'],
  [/run a month/i, 'Create invoices'],
  [/ask(ed)? back/i, 'Request seat'],
  [/request a change/i, 'Change seats'],
  [/download (CSV|Excel)|(CSV|Excel) herunterladen/i, 'Export'],
  [/\bsign(s|ed)?[ -]in\b|\blog-in/i, 'log in, login'],
  [/entitlement/i, 'seats'],
  [/\bleases?\b(?! ID| token)/i, 'seat, in use, holder', /admin/],
  [/\btenants?\b(?![ -]ID)|mandant/i, 'customer, company; Kunde, Unternehmen', /admin/],
  [/ohne Platz|abgelehnte Belegung/i, 'abgewiesen'],
  [/Mehrnutzung jetzt/i, 'zusätzliche Plätze'],
  [/Änderung anfragen/, 'Plätze ändern'],
];

/** The strings of a file, without keys, types and imports. */
function stringsOf(node: ts.Node, found: string[] = []): string[] {
  if (ts.isImportDeclaration(node) || ts.isTypeNode(node)) return found;
  if (ts.isStringLiteral(node) || ts.isTemplateLiteralToken(node)) found.push(node.text);
  if (ts.isPropertyAssignment(node)) return stringsOf(node.initializer, found);
  node.forEachChild((child) => void stringsOf(child, found));
  return found;
}

const sources = import.meta.glob<string>(['./*.ts', '!./*.test.ts'], { eager: true, query: '?raw', import: 'default' });

test('no text has a retired word', () => {
  const texts = Object.entries(sources).flatMap(([file, source]) => stringsOf(ts.createSourceFile(file, source, ts.ScriptTarget.Latest)).map((text) => ({ file, text })));
  expect(texts).toContainEqual({ file: './tenant-nav.ts', text: 'Audit log' });
  const faults = texts.flatMap(({ file, text }) => retired.filter(([word, , except]) => word.test(text) && except?.test(file) !== true).map(([, instead]) => `${file}: “${text}” → ${instead}`));
  expect(faults).toEqual([]);
});
