import { Checkbox } from '@mantine/core';
import { useDebouncedValue } from '@mantine/hooks';
import { useEffect, useEffectEvent } from 'react';

import { vendorText as text } from '../../text/vendors';
import { useLicensesOf } from './data';
import { accountOf, besideOf, poolTermsOf, type Form } from './license-form';

const typingMillis = 300;

/** Makes a new license an add-on, and gives it the metering and currency of the license that it adds to. */
export function AddOnField({ form, onChange }: { form: Form; onChange: (change: Partial<Form>) => void }) {
  const [crm] = useDebouncedValue(accountOf(form), typingMillis);
  const [product] = useDebouncedValue(form.productId.trim(), typingMillis);
  const { data } = useLicensesOf(crm, product, form.addOn && crm !== '' && product !== '');
  const beside = form.addOn ? besideOf(form, data?.items ?? []) : undefined;
  const id = beside?.license_id;
  const adopt = useEffectEvent(() => beside && onChange(poolTermsOf(beside)));
  useEffect(() => {
    if (id !== undefined) adopt();
  }, [id]);
  return <Checkbox label={text.generate.addOn} description={id === undefined ? text.generate.addOnHint : text.generate.addOnTo(id)} checked={form.addOn} onChange={(e) => onChange({ addOn: e.currentTarget.checked })} />;
}
