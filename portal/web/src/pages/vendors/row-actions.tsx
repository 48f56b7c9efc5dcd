import { Group, Modal } from '@mantine/core';
import type { ReactNode } from 'react';

import { buttonsColumn, type Column } from '../../parts/DataTable';
import { vendorText } from '../../text/vendors';
import { AmendLicense } from './AmendLicense';
import type { License } from './data';
import { nameOf } from './license-name';

/** The last column of a table: what to do about each row. */
export function actionColumn<T>(render: (row: T) => ReactNode): Column<T> {
  return buttonsColumn((row) => <Group gap={6} justify="flex-end" wrap="nowrap">{render(row)}</Group>);
}

/** Amends a row's license without leaving its table. It is closed without one. */
export function AmendDialog({ license, onClose }: { license: License | undefined; onClose: () => void }) {
  return (
    <Modal opened={license !== undefined} onClose={onClose} title={license && vendorText.license.amendTitle(nameOf(license))} size="xl">
      {license !== undefined && <AmendLicense license={license} onClose={onClose} />}
    </Modal>
  );
}
