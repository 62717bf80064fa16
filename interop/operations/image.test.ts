// The entry point of the container image on Podman: users, volumes and start scripts. Needs root.
import { chmodSync, copyFileSync, mkdtempSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { rootDir } from '../harness/cache.ts'
import { until } from '../harness/process.ts'
import { expectRoundTrip, isUnsupported, kcat, LIMIT_MS, LOCAL, logsOf, run, useEngine } from './container-engine.ts'
import { CERTIFICATE, CONSOLE_USERS, expectConsoleServes } from './hosted-console.ts'

const QUICK_START = `cd /opt/kafka
  bin/kafka-storage.sh format --standalone --ignore-formatted -t q1Sh-9_ISia_zwGINzRvyQ -c config/server.properties
  exec bin/kafka-server-start.sh config/server.properties`

useEngine()

async function startContainer(line: string, ...command: string[]): Promise<void> {
  await run(`run --detach --name=kafka --publish=127.0.0.1:9092:9092 ${line}`, ...command)
  await until('the node has started', LIMIT_MS, async () => {
    expect(await run('ps --quiet')).not.toBe('')
    return (await logsOf('kafka')).includes('Kafka Server started') || undefined
  })
}

function runToEnd(line: string, ...command: string[]): Promise<string> {
  return run(`run --rm --timeout=30 ${line}`, ...command)
}

function hostDirectory(): string {
  const dir = mkdtempSync(join(tmpdir(), 'volume-'))
  chmodSync(dir, 0o777)
  return dir
}

describe.skipIf(isUnsupported)('a single container', () => {
  test.each([
    '--read-only --read-only-tmpfs=false --cap-drop=all',
    '--user=54321:0 --passwd=false',
    '--user=54321:54321 --passwd=false --read-only --read-only-tmpfs=false',
  ])('runs with %s', async (options) => {
    await startContainer(`${options} ottla`)
    await expectRoundTrip(LOCAL)
    expect(await run('exec kafka kafka-get-offsets.sh --bootstrap-server localhost:9092 --topic orders')).toBe(
      'orders:0:1\n',
    )
    expect(await run('exec kafka ottla container print-config')).toContain('log.dirs=/var/lib/kafka/data')
  })

  test.each([
    ['--memory=16g', '8192'],
    ['--memory=16g --env=KAFKA_HEAP_OPTS=-Xmx1G', '1024'],
    ['--memory=16g --env=NODE_OPTIONS=--max-old-space-size=700', undefined],
  ])('sizes the heap for %s', async (options, mebibytes) => {
    const trace = await runToEnd(`${options} ottla sh -c`, 'bash -x /usr/local/bin/ottla --version 2>&1')
    expect(/exec node --max-old-space-size=(\d+)/.exec(trace)?.[1]).toBe(mebibytes)
  })

  test('serves a console over HTTPS, and passes its health check', async () => {
    const dir = hostDirectory()
    copyFileSync(CERTIFICATE, join(dir, 'console.pem'))
    writeFileSync(join(dir, 'users'), CONSOLE_USERS)
    await startContainer('ottla')
    await expectRoundTrip(LOCAL)
    const command = 'ottla console --host 0.0.0.0 --certificate /config/console.pem --users /config/users'
    await run(`run --detach --name=console --network=host --volume=${dir}:/config:ro ottla ${command}`)
    await expectConsoleServes('127.0.0.1', 'orders')
    await run('healthcheck run console')
  })

  test('refuses a used volume of another cluster', async () => {
    const volume = '--volume=data:/var/lib/kafka/data'
    await startContainer(`${volume} ottla`)
    await run('stop kafka')
    await expect(runToEnd(`${volume} --env=CLUSTER_ID=q1Sh-9_ISia_zwGINzRvyQ ottla`)).rejects.toThrow(/cluster.*5L6g3n/)
  })

  test("serves a volume of Bitnami's user, or says how to", async () => {
    const sources = join(rootDir, 'deploy', 'image')
    await run('build --pull=never --tag=ottla:bitnami --file', join(sources, 'bitnami.Dockerfile'), sources)
    await startContainer('--user=1001 --env=CLUSTER_ID=q1Sh-9_ISia_zwGINzRvyQ --volume=data:/bitnami/kafka ottla')
    await expectRoundTrip(LOCAL, async () => {
      await run('rm --force kafka')
      await expect(runToEnd('--volume=data:/bitnami/kafka ottla')).rejects.toThrow('user: "1001"')
      await runToEnd('--volume=data:/mnt/old ottla:bitnami chmod 600 /mnt/old/data/meta.properties')
      await expect(runToEnd('--volume=data:/bitnami/kafka ottla')).rejects.toThrow('user: "1001"')
      await startContainer('--volume=data:/bitnami/kafka ottla:bitnami')
    })
  })

  test('does not start empty above data that its own volume hides', async () => {
    const dir = hostDirectory()
    await startContainer(`--volume=${dir}:/bitnami/kafka ottla`)
    await expectRoundTrip(LOCAL, async () => {
      await run('rm --force kafka')
      await expect(runToEnd(`--volume=${dir}:/var/lib/kafka ottla`)).rejects.toThrow('anonymous volume')
      await expect(runToEnd(`--volume=${dir}:/mnt/old ottla`)).rejects.toThrow('/mnt/old/data contains Kafka data')
      await startContainer(`--volume=${dir}:/var/lib/kafka --volume=${dir}/data:/var/lib/kafka/data ottla`)
    })
  })

  test("keeps the data of Apache Kafka's quick start where its sample configuration does", async () => {
    const options = `--volume=${hostDirectory()}:/tmp/kraft-combined-logs ottla sh -ec`
    const start = (): Promise<void> => startContainer(options, `${QUICK_START} --override num.partitions=3`)
    await start()
    await expectRoundTrip(LOCAL, () => run('rm --force --volumes kafka').then(start))
    expect(await kcat(`${LOCAL} -L -t orders`)).toContain('3 partitions')
  })

  test('does not start the sample in place of a configuration that it could not write', async () => {
    const options = '--read-only --env=KAFKA_AUTHORIZER_CLASS_NAME=StandardAuthorizer ottla sh -ec'
    await expect(runToEnd(options, `/etc/confluent/docker/configure; ${QUICK_START}`)).rejects.toThrow(
      'is only a sample',
    )
  })

  test("applies a script's edits to Confluent's kafka.properties at each start", async () => {
    const script = `/etc/confluent/docker/configure
      sed -i '$a num.partitions=3' /etc/kafka/kafka.properties
      exec /etc/confluent/docker/launch`
    await startContainer('ottla sh -ec', script)
    await expectRoundTrip(LOCAL)
    expect(await kcat(`${LOCAL} -L -t orders`)).toContain('3 partitions')
    await run('exec kafka /etc/confluent/docker/configure')
    expect(await run('exec kafka cat /etc/kafka/kafka.properties')).not.toContain('num.partitions')
  })
})
