import { expect, test } from 'vitest';

import { changeOf } from './amend';
import type { License } from './data';
import { adopted } from './inherited';
import { newForm, renewalOf, requestOf } from './license-form';
import { areTerms, newTerms } from './terms';
import { readAttributes, readWeights } from './weights';

test('a renewal has the weights and attributes of its license, to the letter', () => {
  const weights = [{ product_id: 'hpc', units: 1 }, { product_id: 'solver', units: 25, version: '>=2026, <=2027' }];
  const attributes = { empty: '', quoted: '"a\\"', size: '5"', spaced: ' a  b ', vendor: 'a=1;b="2;3"' };
  const license = { customer: { crm_account_id: 'A', name: 'A', tenant_id: 'a' }, product: { id: 'tokens', name: '' }, entitlement: { pricing: {}, weights, attributes }, contract: {} } as unknown as License;
  expect(requestOf(newForm(renewalOf(license))).entitlement).toMatchObject({ weights, attributes });
  expect(JSON.stringify(requestOf(newForm({ ...renewalOf(license), ...adopted(newForm(), license), weights: '', attributes: '' })))).toContain('"weights":[],"attributes":{}');
  expect(JSON.stringify(requestOf(newForm()))).not.toMatch(/weights|attributes/);
});

test('an amendment replaces each as a whole, if it has changed', () => {
  const was = { ...newTerms(), weights: 'solver 25', attributes: 'edition=pro' };
  expect(changeOf({ ...was, weights: 'solver 25; hpc' }, was)).toEqual({ entitlement: { weights: [{ product_id: 'solver', units: 25 }, { product_id: 'hpc', units: 1 }] } });
  expect(changeOf({ ...was, attributes: '' }, was)).toEqual({ entitlement: { attributes: {} } });
  expect(areTerms({ ...was, weights: 'solver x' })).toBe(false);
});

test('what is not understood is refused', () => {
  for (const typed of ['solver 0', 'solver 1.000', 'solver 2,5', 'cad, fem', 'solver=2', 'a; a 2']) expect(readWeights(typed).error, typed).toBeDefined();
  for (const typed of ['pro', '=pro', 'a="b', 'a=b;c', 'a=1\na=2']) expect(readAttributes(typed).error, typed).toBeDefined();
});
