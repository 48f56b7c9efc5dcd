import { Button, Tabs } from '@mantine/core';
import { IconPlus } from '@tabler/icons-react';
import type { ReactNode } from 'react';
import { Link, useNavigate } from 'react-router';

import { formatCount } from '../../format';
import { PageHeader } from '../../parts/PageHeader';
import { Restricted } from '../../parts/Restricted';
import { salesText } from '../../text/sales';
import { vendorText as text } from '../../text/vendors';
import { useWaiting } from './sales';

const paths = { linked: '/customers', waiting: '/customers/waiting' } as const;
type Tab = keyof typeof paths;

export function LinkCustomer() {
  return (
    <Restricted to="manage_licenses">
      <Button component={Link} to="/licenses/new" variant="default" leftSection={<IconPlus size={16} />}>{text.customers.link}</Button>
    </Restricted>
  );
}

/** What the pages of linked and of waiting customers have in common. */
export function CustomerTabs({ here, children }: { here: Tab; children: ReactNode }) {
  const navigate = useNavigate();
  const waiting = useWaiting().items.length;
  return (
    <>
      <PageHeader title={text.customers.title} description={text.customers.description} actions={<LinkCustomer />} />
      <Tabs value={here} onChange={(to) => void navigate(paths[to as Tab])} activateTabWithKeyboard={false}>
        <Tabs.List aria-label={salesText.waiting.sections} mb="md">
          <Tabs.Tab value="linked">{salesText.waiting.linked}</Tabs.Tab>
          <Tabs.Tab value="waiting">{salesText.waiting.title}{waiting > 0 && ` (${formatCount(waiting)})`}</Tabs.Tab>
        </Tabs.List>
        {(['linked', 'waiting'] as const).map((tab) => <Tabs.Panel key={tab} value={tab}>{tab === here && children}</Tabs.Panel>)}
      </Tabs>
    </>
  );
}
