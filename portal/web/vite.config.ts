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

// The font's files have no hash in their names, because /docs uses them too.
const fontFiles = { 'inter-latin.woff2': 'files/inter-latin-wght-normal.woff2', 'inter-latin-ext.woff2': 'files/inter-latin-ext-wght-normal.woff2', 'LICENSE.txt': 'LICENSE' };
const font: Plugin = {
  name: 'font',
  generateBundle() {
    for (const [name, file] of Object.entries(fontFiles)) {
      this.emitFile({ type: 'asset', fileName: `fonts/${name}`, source: readFileSync(new URL(`node_modules/@fontsource-variable/inter/${file}`, import.meta.url)) });
    }
  },
};

export default defineConfig({
  plugins: [react(), font],
  build: { outDir: 'dist', manifest: true, target: 'es2022', sourcemap: false, rolldownOptions: { external: [/^\/fonts\//] } },
  // A test compares the texts with what the server's sources write.
  server: { proxy, ...(process.env.VITEST === undefined ? {} : { fs: { allow: ['../..'] } }) },
  preview: { proxy },
  // A worker loads jsdom once, and gives each file a context of its own; a single worker would give all the same.
  test: { environment: 'jsdom', pool: 'vmThreads', maxWorkers: 2, testTimeout: 30_000, expect: { poll: { timeout: 20_000 } }, include: ['src/**/*.test.{ts,tsx}'] },
});
