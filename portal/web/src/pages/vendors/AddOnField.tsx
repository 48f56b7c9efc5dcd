import { Checkbox, Text } from '@mantine/core';
import { useDebouncedValue } from '@mantine/hooks';
import { useEffect, useEffectEvent } from 'react';

import { Notice } from '../../parts/Notice';
import { changesText } from '../../text/changes';
import { vendorText as text } from '../../text/vendors';
import { asWritten, useLicensesOf } from './data';
import { adopted, sourceOf } from './inherited';
import { accountOf, addOnsBeside, besideOf, lastDayBeside, poolTermsOf, type Form } from './license-form';
import { isPriced } from './terms';

const typingMillis = 300;

/** The customer's licenses of the form's product. */
function useOthers(form: Form) {
  const [crm] = useDebouncedValue(accountOf(form), typingMillis);
  const [product] = useDebouncedValue(form.productId.trim(), typingMillis);
  return useLicensesOf(crm, product, crm !== '' && product !== '');
}

/** Names the add-ons that a new license doesn't replace. */
export function AddOnsGoOn({ form }: { form: Form }) {
  const addOns = addOnsBeside(form, useOthers(form).data?.items ?? []).map(asWritten);
  if (addOns.length === 0) return null;
  return (
    <Notice mood="warn" title={changesText.form.addOnsGoOn}>
      {addOns.map((addOn) => {
        const { license_id: id, entitlement: e } = addOn;
        const figures = { seats: e.commit_qty, amount: e.pricing.commit_fee_monthly, currency: e.pricing.currency, units: e.weights !== undefined };
        return <Text size="sm" key={id}>{changesText.form.addOnGoesOn(id, figures, lastDayBeside(form, addOn))}</Text>;
      })}
      <Text size="sm">{changesText.form.endAddOns}</Text>
    </Notice>
  );
}

/** Makes a new license an add-on, with the metering and currency of the license that it adds to. Any new license gets the terms that it would inherit. */
export function AddOnField({ form, onChange }: { form: Form; onChange: (change: Partial<Form>) => void }) {
  const { data } = useOthers(form);
  const beside = form.addOn ? besideOf(form, data?.items ?? []) : undefined;
  const id = beside?.license_id;
  const source = sourceOf(data?.items ?? [], form.start, isPriced(form));
  const known = data !== undefined;
  const inherit = useEffectEvent((from: typeof source, commit: Form['commit']) => {
    const change = adopted({ ...form, commit }, from);
    if (JSON.stringify(change.inherited) !== JSON.stringify(form.inherited)) onChange(change); // any change makes the form a draft
  });
  useEffect(() => {
    if (known) inherit(source, form.commit);
  }, [known, source, form.commit]);
  const adopt = useEffectEvent(() => beside && onChange(poolTermsOf(beside)));
  useEffect(() => {
    if (id !== undefined) adopt();
  }, [id]);
  return <Checkbox label={text.generate.addOn} description={id === undefined ? text.generate.addOnHint : text.generate.addOnTo(id)} checked={form.addOn} onChange={(e) => onChange({ addOn: e.currentTarget.checked })} />;
}
