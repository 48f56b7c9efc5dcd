import { readFileSync } from 'node:fs';

import react from '@vitejs/plugin-react';
import { defineConfig, type Plugin } from 'vitest/config';

// A running `bin/cloudlicenses dev`; the page's own host goes along, because
// the host says whose portal it is (http://mercedes.localhost:5173).
const server = process.env.CLOUDLICENSES_URL ?? 'http://127.0.0.1:8080';
const admin = process.env.CLOUDLICENSES_ADMIN_URL;
const proxy = {
  // A page and an answer share this path: what a browser navigates to is the page.
  '/problems': { target: server, changeOrigin: false, bypass: (r: { headers: { accept?: string }; url?: string }) => (r.headers.accept?.includes('text/html') === true ? r.url : undefined) },
  '/api': { target: server, changeOrigin: false },
  '/docs': { target: server, changeOrigin: false },
  '/fonts': { target: server, changeOrigin: false },
  '/packages': { target: server, changeOrigin: false },
  ...(admin === undefined ? {} : { '/v1': { target: admin, changeOrigin: false } }),
};

// These files have no hash in their names, because /docs uses them.
const sharedFiles = {
  'fonts/inter-latin.woff2': '@fontsource-variable/inter/files/inter-latin-wght-normal.woff2',
  'fonts/inter-latin-ext.woff2': '@fontsource-variable/inter/files/inter-latin-ext-wght-normal.woff2',
  'fonts/LICENSE.txt': '@fontsource-variable/inter/LICENSE',
  'highlight.js': '@highlightjs/cdn-assets/highlight.min.js',
};
const shared: Plugin = {
  name: 'shared',
  generateBundle() {
    for (const [fileName, file] of Object.entries(sharedFiles)) {
      this.emitFile({ type: 'asset', fileName, source: readFileSync(new URL(`node_modules/${file}`, import.meta.url)) });
    }
  },
};

export default defineConfig({
  plugins: [react(), shared],
  build: { outDir: 'dist', manifest: true, target: 'es2022', sourcemap: false, rolldownOptions: { external: [/^\/fonts\//] } },
  // A test compares the texts with what the server's sources write.
  server: { proxy, ...(process.env.VITEST === undefined ? {} : { fs: { allow: ['../..'] } }) },
  preview: { proxy },
  // A worker loads jsdom once, and gives each file a context of its own; a single worker would give all the same.
  test: { environment: 'jsdom', pool: 'vmThreads', maxWorkers: 2, testTimeout: 30_000, expect: { poll: { timeout: 20_000 } }, include: ['src/**/*.test.{ts,tsx}'] },
});
