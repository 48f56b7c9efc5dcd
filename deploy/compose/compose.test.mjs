// Compose renders the file, and this test plays the engine: a container is a process, a volume is a
// folder, and a service's name is a loopback address.
import assert from 'node:assert/strict'
import { execFileSync, spawn } from 'node:child_process'
import { randomInt } from 'node:crypto'
import { once } from 'node:events'
import fs from 'node:fs'
import https from 'node:https'
import { tmpdir } from 'node:os'
import { text } from 'node:stream/consumers'
import { after, test } from 'node:test'
import { setTimeout } from 'node:timers/promises'

const { CLOUDLICENSES_BIN, COMPOSE, PATH } = process.env
const patienceMillis = 180_000
const dir = fs.mkdtempSync(`${tmpdir()}/cloudlicenses-compose-`)
const subnet = `127.${randomInt(1, 250)}.${randomInt(250)}`
const ips = { n1: `${subnet}.1`, n2: `${subnet}.2`, n3: `${subnet}.3` }
const settings = { REGION: 'us-east', DOMAIN: 'licenses.test', ELECTION_TIMEOUT: '2s' }
const nodes = []

for (const file of ['compose.yaml', 'make-keys.sh']) fs.copyFileSync(new URL(file, import.meta.url), `${dir}/${file}`)
after(async () => {
  await down()
  fs.rmSync(dir, { recursive: true })
})

function run(program, args, env) {
  return execFileSync(program, args, { cwd: dir, env: { PATH, HOME: dir, ...env }, encoding: 'utf8', stdio: 'pipe', timeout: patienceMillis })
}

function render(variables, ...flags) {
  fs.writeFileSync(`${dir}/.env`, Object.entries(variables).map(([name, value]) => `${name}=${value}\n`).join(''))
  return JSON.parse(run(COMPOSE, [...flags, 'config', '--format=json'])).services
}

// Returns a service's arguments and variables, with this machine's paths and addresses.
function localize({ command, environment, hostname, volumes }) {
  const mounts = new Map(volumes.map((v) => [v.target, v.type === 'bind' ? v.source : `${dir}/volumes/${v.source}`]))
  const local = (value) =>
    value
      .replace(/\/(etc|var)\/.*/, (path) => {
        const target = [...mounts.keys()].find((mounted) => path.startsWith(mounted))
        assert.ok(target, `${path} is in no volume`)
        return mounts.get(target) + path.slice(target.length)
      })
      .replace('0.0.0.0:', `${hostname}:`)
      .replace(/\bn\d(?=:\d)/g, (name) => ips[name])
  return [command.map(local), Object.fromEntries(Object.entries(environment ?? {}).map(([name, value]) => [name, local(value)]))]
}

async function call(node, port, servername, path, { key, body } = {}) {
  const request = https.request({
    host: ips[node], port, servername, path, method: body ? 'POST' : 'GET', agent: false,
    headers: { host: servername, ...(key && { authorization: `Bearer ${key}` }) },
    ca: fs.readFileSync(`${dir}/keys/ca.crt`), signal: AbortSignal.timeout(patienceMillis),
  })
  const [response] = await once(request.end(JSON.stringify(body)), 'response')
  return { status: response.statusCode, body: await text(response) }
}

// Repeats a call until the node is there and has a leader.
async function served(...args) {
  for (const end = Date.now() + patienceMillis; ; await setTimeout(200)) {
    const reply = await call(...args).catch((error) => ({ status: 503, body: error.message }))
    if (reply.status !== 503) return reply
    assert.ok(Date.now() < end && nodes.every(({ child }) => child.exitCode === null), `${reply.body}\n${fs.readFileSync(`${dir}/log`)}`)
  }
}

async function up(services) {
  const log = fs.openSync(`${dir}/log`, 'a')
  for (const service of Object.values(services)) {
    const [args, env] = localize(service)
    const child = spawn(CLOUDLICENSES_BIN, args, { env, stdio: ['ignore', log, log] })
    nodes.push({ child, ended: once(child, 'exit') })
  }
  fs.closeSync(log)
  for (const [name, { ports }] of Object.entries(services)) assert.equal((await served(name, ports[1].target, name, '/readyz')).status, 200)
}

async function down() {
  for (const { child, ended } of nodes.splice(0)) {
    child.kill('SIGKILL')
    await ended
  }
}

test('asks for the region', () => {
  assert.throws(() => render({ DOMAIN: settings.DOMAIN }), /REGION.*where the data is stored/)
})

test('three nodes grant a seat, and keep it through a backup and a restore', async () => {
  const makeKeys = () => run('./make-keys.sh', [settings.DOMAIN], { CLOUDLICENSES_BIN })
  makeKeys()
  // No DNS knows the services' names here, so the certificates get their addresses too. A renewal keeps them.
  for (const [name, ip] of Object.entries(ips)) run(CLOUDLICENSES_BIN, ['cert', 'create-node', '--cert-dir=keys', `--node-id=${name}`, `--host=${ip}`])
  const rotated = 'ab'.repeat(32)
  for (const name of Object.keys(ips)) fs.writeFileSync(`${dir}/keys/${name}/join.token`, rotated)
  makeKeys()
  assert.equal(fs.readFileSync(`${dir}/keys/n1/join.token`, 'utf8'), rotated)
  assert.equal(fs.statSync(`${dir}/keys`).mode & 0o777, 0o700)

  const services = render(settings)
  assert.deepEqual(Object.keys(services), Object.keys(ips))
  for (const { command, ports, volumes } of Object.values(services)) {
    assert.deepEqual(ports.map((port) => port.host_ip), ['127.0.0.1', '127.0.0.1'])
    assert.ok(command.includes(`--advertise-http=https://vendors.${settings.DOMAIN}:${ports[0].published}`))
    const keys = volumes.find((v) => v.type === 'bind').source
    assert.ok(!fs.existsSync(`${keys}/ca.key`))
    for (const file of ['.', ...fs.readdirSync(keys)]) assert.ok(fs.statSync(`${keys}/${file}`).mode & 0o004, `the container can't read ${file}`)
  }
  await up(services)

  const operate = (line) => {
    const flags = '--admin https://n1:8081 --ca-file /etc/cloudlicenses/ca.crt --admin-token-file /var/lib/cloudlicenses/admin.token'
    return run(CLOUDLICENSES_BIN, ...localize({ ...services.n1, command: `${line} ${flags}`.split(' ') }))
  }
  const [key] = operate('tenant create --id acme --region us-east --license cad --commit 5').match(/clsk_\w+/)
  const post = async (node, action, body) => {
    const reply = await served(node, services[node].ports[0].target, `acme.${settings.DOMAIN}`, `/api/v1/licenses/${action}`, { key, body })
    assert.ok(reply.status < 300, reply.body)
    return JSON.parse(reply.body)
  }
  const { lease_id } = await post('n2', 'checkout', { product_id: 'cad', user: 'ann', ttl_seconds: 3600 })

  const { token } = JSON.parse(operate('cluster token create nightly --scope backup --output json'))
  const { backup, verify, restore } = render({ ...settings, BACKUP_TOKEN: token }, '--profile=jobs')
  run(CLOUDLICENSES_BIN, ...localize(backup))
  run(CLOUDLICENSES_BIN, ...localize(verify))
  const mistyped = render({ ...settings, BACKUP_NAME: '20200101T000000.000Z' }, '--profile=jobs')
  assert.throws(() => run(CLOUDLICENSES_BIN, ...localize(mistyped.verify)), { stderr: /20200101T000000/ })
  await down()
  fs.rmSync(`${dir}/volumes`, { recursive: true })
  run(CLOUDLICENSES_BIN, ...localize(restore))
  await up(services)
  for (const node of Object.keys(ips)) await post(node, 'heartbeat', { lease_id })
  assert.match(operate('cluster status'), /us-east/)
})
