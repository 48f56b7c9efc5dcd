import { Tabs } from '@mantine/core';

import type { Schemas } from '../../api/client';
import { SecretOnce } from '../../parts/SecretOnce';
import { Snippet } from '../../parts/Snippet';
import { keysText as text } from '../../text/tenant';

type Made = Schemas['GeneratedKey'];

/** A key's secret, shown once, with what to paste into the application's settings. */
export function KeySecret({ made, rotated, onClose }: { made: Made | undefined; rotated: boolean; onClose: () => void }) {
  return (
    <SecretOnce title={rotated ? text.rotatedTitle : text.secretTitle} label={text.secret} secret={made?.api_key} onClose={onClose}>
      {made?.integration_snippet !== undefined && <Snippets made={made} snippet={made.integration_snippet} />}
    </SecretOnce>
  );
}

function Snippets({ made, snippet }: { made: Made; snippet: NonNullable<Made['integration_snippet']> }) {
  const { environment_variables: env, config_file: file } = snippet;
  if (made.scopes?.every((scope) => scope === 'metrics:read')) {
    return <Snippet label={text.snippets.curl}>{`curl ${made.tenant_url}/api/v1/metrics \\\n  -H "Authorization: Bearer ${made.api_key}"`}</Snippet>;
  }
  const snippets = {
    env: Object.entries(env).map(([name, value]) => `export ${name}=${value}`).join('\n'),
    file: JSON.stringify(file, null, 2),
    curl: [
      `curl -X POST ${made.tenant_url}/api/v1/licenses/checkout \\`,
      `  -H "Authorization: Bearer ${made.api_key}" \\`,
      '  -H "Content-Type: application/json" \\',
      `  -d '{"product_id": "PRODUCT", "user": "you@example.com"}'`,
    ].join('\n'),
  };
  return (
    <Tabs defaultValue="env" keepMounted={false}>
      <Tabs.List mb="xs">
        <Tabs.Tab value="env">{text.snippets.env}</Tabs.Tab>
        <Tabs.Tab value="file">{text.snippets.file}</Tabs.Tab>
        <Tabs.Tab value="curl">{text.snippets.curl}</Tabs.Tab>
      </Tabs.List>
      {(['env', 'file', 'curl'] as const).map((kind) => (
        <Tabs.Panel key={kind} value={kind}><Snippet label={text.snippets[kind]}>{snippets[kind]}</Snippet></Tabs.Panel>
      ))}
    </Tabs>
  );
}
