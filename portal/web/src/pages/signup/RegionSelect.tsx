import { Select } from '@mantine/core';
import type { GetInputPropsReturnType } from '@mantine/form';
import { useEffect } from 'react';

import { api } from '../../api/client';
import { useApi } from '../../api/hooks';
import { apexText as text } from '../../text/apex';

/** The regions that the server has. The first is chosen unless one of them is. */
export function RegionSelect({ value, onChange, error }: GetInputPropsReturnType) {
  const regions = useApi(['regions'], (signal) => api.GET('/api/v1/regions', { signal }));
  const known = regions.data?.items ?? [];
  const instead = known.includes(value as string) ? undefined : known[0];
  useEffect(() => {
    if (instead !== undefined) onChange(instead);
  }, [instead, onChange]);
  return (
    <Select
      label={text.signUp.region} description={text.signUp.regionHint} inputWrapperOrder={['label', 'input', 'description', 'error']} required withAsterisk={false} allowDeselect={false}
      data={known.length > 0 ? known : [value as string]} value={value as string} onChange={onChange} error={error as string | undefined}
    />
  );
}
