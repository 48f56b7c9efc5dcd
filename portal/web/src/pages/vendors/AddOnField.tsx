import { Checkbox } from '@mantine/core';
import { useDebouncedValue } from '@mantine/hooks';
import { useEffect, useEffectEvent } from 'react';

import { vendorText as text } from '../../text/vendors';
import { useLicensesOf } from './data';
import { adopted, sourceOf } from './inherited';
import { accountOf, besideOf, poolTermsOf, type Form } from './license-form';
import { isPriced } from './terms';

const typingMillis = 300;

/** Makes a new license an add-on, with the metering and currency of the license that it adds to. Any new license gets the terms that it would inherit. */
export function AddOnField({ form, onChange }: { form: Form; onChange: (change: Partial<Form>) => void }) {
  const [crm] = useDebouncedValue(accountOf(form), typingMillis);
  const [product] = useDebouncedValue(form.productId.trim(), typingMillis);
  const { data } = useLicensesOf(crm, product, crm !== '' && product !== '');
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
