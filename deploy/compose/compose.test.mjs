// What Compose makes of the file, and the keys that it mounts. test/vm runs the containers.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import fs from 'node:fs'
import { tmpdir } from 'node:os'
import { after, test } from 'node:test'

const { CLOUDLICENSES_BIN, COMPOSE, PATH } = process.env
const dir = fs.mkdtempSync(`${tmpdir()}/cloudlicenses-compose-`)
const nodes = ['n1', 'n2', 'n3']
const settings = { REGION: 'us-east', DOMAIN: 'licenses.test' }

for (const file of ['compose.yaml', 'make-keys.sh']) fs.copyFileSync(new URL(file, import.meta.url), `${dir}/${file}`)
after(() => fs.rmSync(dir, { recursive: true }))

function run(program, args, env) {
  return execFileSync(program, args, { cwd: dir, env: { PATH, HOME: dir, ...env }, encoding: 'utf8', stdio: 'pipe', timeout: 180_000 })
}

function render(variables, ...flags) {
  fs.writeFileSync(`${dir}/.env`, Object.entries(variables).map(([name, value]) => `${name}=${value}\n`).join(''))
  return JSON.parse(run(COMPOSE, [...flags, 'config', '--format=json'])).services
}

test('asks for the region', () => {
  assert.throws(() => render({ DOMAIN: settings.DOMAIN }), /REGION.*where the data is stored/)
})

test('a node can read its keys, keeps rotated ones, and is reached only from this machine', () => {
  const makeKeys = () => run('./make-keys.sh', [settings.DOMAIN], { CLOUDLICENSES_BIN })
  makeKeys()
  const rotated = 'ab'.repeat(32)
  for (const name of nodes) fs.writeFileSync(`${dir}/keys/${name}/join.token`, rotated)
  makeKeys()
  assert.equal(fs.readFileSync(`${dir}/keys/n1/join.token`, 'utf8'), rotated)
  assert.equal(fs.statSync(`${dir}/keys`).mode & 0o777, 0o700)

  const services = render(settings)
  assert.deepEqual(Object.keys(services), nodes)
  for (const { command, ports, volumes } of Object.values(services)) {
    assert.deepEqual(ports.map((port) => port.host_ip), ['127.0.0.1', '127.0.0.1'])
    assert.ok(command.includes(`--advertise-http=https://vendors.${settings.DOMAIN}:${ports[0].published}`))
    const keys = volumes.find((v) => v.type === 'bind').source
    assert.ok(!fs.existsSync(`${keys}/ca.key`))
    for (const file of ['.', ...fs.readdirSync(keys)]) assert.ok(fs.statSync(`${keys}/${file}`).mode & 0o004, `the container can't read ${file}`)
  }
})

test('only .env sets the public URL', () => {
  const urls = (variables) => Object.values(render(variables)).map(({ environment }) => environment.CLOUDLICENSES_PUBLIC_URL)
  const PUBLIC_URL = 'https://licenses.test'
  assert.deepEqual(urls(settings), ['', '', ''])
  assert.deepEqual(urls({ ...settings, PUBLIC_URL }), [PUBLIC_URL, PUBLIC_URL, PUBLIC_URL])
})

test('clients can be kept with a load balancer', () => {
  const ADVERTISE_HTTP = 'https://vendors.licenses.test'
  for (const { command } of Object.values(render({ ...settings, ADVERTISE_HTTP }))) assert.ok(command.includes(`--advertise-http=${ADVERTISE_HTTP}`))
})

test('the backup knows every node, and the restore takes the backup that was verified', () => {
  const { backup, verify, restore } = render({ ...settings, BACKUP_NAME: '20200101T000000.000Z' }, '--profile=jobs')
  for (const name of nodes) assert.ok(backup.command.includes(`--admin=https://${name}:8081`))
  for (const { command } of [verify, restore]) assert.ok(command.includes('--backup=20200101T000000.000Z'))
})
