import { defineConfig } from 'vitest/config';

const timed = 'e2e/speed.test.ts';

// These limits only end what hangs. Beside CI's other stages, a slow machine takes several times as long as an idle one.
const common = { environment: 'node', testTimeout: 400_000, hookTimeout: 300_000, expect: { poll: { timeout: 30_000 } } } as const;

// Tests wait much of the time, so two processors bear two files at once with ease. `speed`
// measures time, and so runs alone, on a machine that does nothing else: npm run speed.
// Each file has its own servers and browser, so files share a worker, which loads Playwright once.
export default defineConfig({
  test: {
    projects: [
      { test: { ...common, name: 'pages', include: ['e2e/**/*.test.ts'], exclude: [timed], maxWorkers: 2, isolate: false } },
      // deploy/packages/test/host starts this one, beside a server that it has installed.
      { test: { ...common, name: 'hosting', include: ['e2e/hosting.ts'] } },
      { test: { ...common, name: 'speed', include: [timed], maxWorkers: 1 } },
    ],
  },
});
