import { defineConfig } from 'vitest/config';

const timed = 'e2e/speed.test.ts';

// Real processes and a real browser need time to start.
const common = { environment: 'node', testTimeout: 90_000, hookTimeout: 120_000 } as const;

// Tests wait much of the time, so two processors bear two files at once with ease. `speed`
// measures time, and so runs alone, on a machine that does nothing else: npm run speed.
// Each file has its own servers and browser, so files share a worker, which loads Playwright once.
export default defineConfig({
  test: {
    projects: [
      { test: { ...common, name: 'pages', include: ['e2e/**/*.test.ts'], exclude: [timed], maxWorkers: 2, isolate: false } },
      { test: { ...common, name: 'speed', include: [timed], maxWorkers: 1 } },
    ],
  },
});
