// A cluster with ACLs, a registry, a worker and a console, and two people who are logged in to it.
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { type Acl, Kafka } from '@ottla/client'
import { currentBundle } from '../../../tools/command.mjs'
import { freePort } from '../../../tools/free-port.mjs'
import { version } from '../../harness/options.ts'
import { type Child, killChild, startChild, until } from '../../harness/process.ts'
import { propertiesText } from '../../harness/targets/properties.ts'
import { securedKafka, securedOttla, USER } from '../../harness/targets/secured.ts'
import type { Target } from '../../harness/targets/target.ts'
import { launchBrowser, type Page } from '../browser.ts'

export const WAIT = { timeout: 45_000, interval: 200 }

export interface World {
  readonly broker: Target
  readonly registry: Child & { readonly url: string }
  readonly worker: Child & { readonly url: string }
  /** The independent client. It is a super user, whereas ACLs apply to the console's account. */
  readonly kafka: Kafka
  readonly page: Page
  /** The second user's page. It is never reloaded. */
  readonly colleague: Page
  /** The script errors of both pages. */
  readonly errors: string[]
}

export const ACCOUNT: Pick<Acl, 'principal' | 'host' | 'pattern'> = {
  principal: `User:${USER.username}`,
  host: '*',
  pattern: 'literal',
}

const GRANTS = (
  [
    ['topic', '*', 'all'],
    ['group', '*', 'all'],
    ['cluster', 'kafka-cluster', 'alter'],
    ['cluster', 'kafka-cluster', 'describe-configs'],
  ] as const
).map(([resource, name, operation]): Acl => ({ ...ACCOUNT, permission: 'allow', resource, name, operation }))

export async function startWorld(stack: AsyncDisposableStack, server: 'Ottla' | 'Apache Kafka'): Promise<World> {
  const settings = {
    'super.users': 'User:ANONYMOUS',
    'allow.everyone.if.no.acl.found': 'false',
    'broker.session.timeout.ms': '9000',
    'listener.name.sasl.connections.max.reauth.ms': '0',
  }
  const { target, plain, sasl } = await (server === 'Ottla'
    ? securedOttla({ settings })
    : securedKafka(version, { settings }))
  stack.defer(() => target.kill())
  const kafka = stack.use(new Kafka({ brokers: [plain], logger: 'error' }))
  await kafka.admin().acls.create(GRANTS)
  const command = join(await currentBundle(), 'command.js')
  const serve = async (...args: string[]): Promise<World['worker']> => {
    const port = await freePort()
    const child = stack.adopt(startChild(process.execPath, [command, ...args, `--port=${port}`]), killChild)
    const url = `http://127.0.0.1:${port}`
    const isReady = async () => (await fetch(`${url}/readyz`).catch(() => null))?.ok || undefined
    await until(args[0]!, 120_000, isReady, () => child.output())
    return { ...child, url }
  }
  const write = (name: string, properties: Record<string, string>): string => {
    writeFileSync(join(target.dir, name), propertiesText(properties))
    return join(target.dir, name)
  }
  const registry = await serve('registry', '-b', plain)
  const worker = await serve('connect', 'start', '-b', plain)
  const config = write('console.properties', {
    'bootstrap.servers': sasl,
    'security.protocol': 'SASL_PLAINTEXT',
    'sasl.mechanism': 'PLAIN',
    'sasl.username': USER.username,
    'sasl.password': USER.password,
    'console.registry.url': registry.url,
    'console.connect.url': worker.url,
  })
  const users = write('users.properties', { ann: 'ann-password', ben: 'ben-password' })
  const { url } = await serve('console', '--config', config, '--users', users)
  const browser = stack.adopt(await launchBrowser(), (started) => started.close())
  const errors: string[] = []
  const logIn = async (name: string): Promise<Page> => {
    const page = await browser.newPage({ baseURL: url, viewport: { width: 1600, height: 1200 } })
    page.setDefaultTimeout(WAIT.timeout)
    page.on('pageerror', ({ message }) => errors.push(message))
    await page.goto('/topics')
    await page.getByLabel('Name').fill(name)
    await page.getByLabel('Password').fill(`${name}-password`)
    await page.keyboard.press('Enter')
    await page.getByRole('heading', { name: 'Topics', exact: true }).waitFor()
    return page
  }
  return { broker: target, registry, worker, kafka, page: await logIn('ann'), colleague: await logIn('ben'), errors }
}

/** Follows a link, so that the page keeps what it has cached. */
export async function visit(page: Page, href: string): Promise<void> {
  await page.evaluate(`{
    const link = document.body.appendChild(Object.assign(document.createElement('a'), { href: ${JSON.stringify(href)} }))
    link.click()
    link.remove()
  }`)
}
