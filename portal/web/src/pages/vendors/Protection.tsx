import { NativeSelect, SimpleGrid, Stack, Text, TextInput, Title } from '@mantine/core';
import { useState } from 'react';

import { api } from '../../api/client';
import { useApi } from '../../api/hooks';
import { ProblemAlert } from '../../parts/ProblemAlert';
import { Snippet } from '../../parts/Snippet';
import { settingsText } from '../../text/vendors-settings';

const text = settingsText.settings;

/** How a program sets its version, a grace period and the two values. Those consist of letters, digits and punctuation that needs no escaping. */
function snippets(vendor: string, root: string): Record<string, string> {
  return {
    Python: `client = LicenseClient(\n    product_id="PRODUCT",\n    version="VERSION",\n    vendor_id="${vendor}",\n    root_key="${root}",\n    grace_period=1800,\n)`,
    'C++': `options.version = "VERSION";\noptions.vendor_id = "${vendor}";\noptions.root_key = "${root}";\noptions.grace = std::chrono::minutes(30);`,
    C: `cloudlicenses_options_set_version(options, "VERSION");\ncloudlicenses_options_set_vendor_id(options, "${vendor}");\ncloudlicenses_options_set_root_key(options, "${root}");\ncloudlicenses_options_set_grace_ms(options, 30 * 60 * 1000);`,
    'C#': `options.Version = "VERSION";\noptions.VendorId = "${vendor}";\noptions.RootKey = "${root}";\noptions.GracePeriod = TimeSpan.FromMinutes(30);`,
    Java: `LicenseClient client = LicenseClient.builder().productId("PRODUCT")\n    .version("VERSION")\n    .vendorId("${vendor}")\n    .rootKey("${root}")\n    .gracePeriod(Duration.ofMinutes(30))\n    .build();`,
    Go: `options.Version = "VERSION"\noptions.VendorID = "${vendor}"\noptions.RootKey = "${root}"\noptions.Grace = 30 * time.Minute`,
    Rust: `let client = Client::builder()\n    .product_id("PRODUCT")\n    .version("VERSION")\n    .vendor_id("${vendor}")\n    .root_key("${root}")\n    .grace(Duration::from_secs(30 * 60))\n    .build()?;`,
    TypeScript: `const client = new LicenseClient({\n  productId: 'PRODUCT',\n  version: 'VERSION',\n  vendorId: '${vendor}',\n  rootKey: '${root}',\n  graceMs: 30 * 60 * 1000,\n});`,
  };
}

/** What a vendor builds into its programs. */
export function Protection({ vendor }: { vendor: string }) {
  const query = useApi(['root-key'], (signal) => api.GET('/.well-known/jwks.json', { signal }));
  const root = query.data?.root_key;
  const all = snippets(vendor, root ?? '…');
  const [language, setLanguage] = useState('Python');
  return (
    <Stack component="section" aria-label={text.protection} className="card" gap="sm" p={16}>
      <div>
        <Title order={2}>{text.protection}</Title>
        <Text size="sm" c="dimmed">{text.protectionText}</Text>
      </div>
      {query.error !== null && <ProblemAlert error={query.error} onRetry={() => void query.refetch()} />}
      <SimpleGrid cols={{ base: 1, xs: 2 }} spacing="sm">
        <TextInput label={text.vendorId} value={vendor} readOnly variant="filled" />
        <TextInput label={text.rootKey} value={root ?? ''} readOnly variant="filled" />
      </SimpleGrid>
      <NativeSelect w={200} label={text.programmingLanguage} data={Object.keys(all)} value={language} onChange={(e) => setLanguage(e.currentTarget.value)} />
      {root !== undefined && <Snippet label={language}>{all[language] ?? ''}</Snippet>}
      <Text size="sm" c="dimmed">{text.graceText}</Text>
    </Stack>
  );
}
