// The console of a broker with TLS, passwords and ACLs.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { freePort } from '../../../tools/free-port.mjs'
import { certificatesDir } from '../../harness/cache.ts'
import { accessProblems, type Page } from '../browser.ts'
import { problemsOf } from './schemas.ts'

/**
 * Writes the server.properties of a broker with the users admin, who may do everything, and alice, who may do nothing.
 */
export async function securedProperties(): Promise<string> {
  const dir = mkdtempSync(join(tmpdir(), 'interop-login-'))
  process.on('exit', () => rmSync(dir, { recursive: true, force: true }))
  const [port, controllerPort, httpPort] = [await freePort(), await freePort(), await freePort()]
  const keys = {
    'process.roles': 'broker,controller',
    'node.id': '1',
    'controller.quorum.bootstrap.servers': `localhost:${controllerPort}`,
    'controller.listener.names': 'CONTROLLER',
    'log.dirs': join(dir, 'data'),
    'offsets.topic.replication.factor': '1',
    listeners: `SASL_SSL://127.0.0.1:${port},CONTROLLER://localhost:${controllerPort}`,
    // This name does not exist. The console reaches its own broker without it.
    'advertised.listeners': 'SASL_SSL://kafka.example.com:9092',
    'inter.broker.listener.name': 'SASL_SSL',
    'listener.security.protocol.map': 'SASL_SSL:SASL_SSL,CONTROLLER:PLAINTEXT',
    'ssl.keystore.type': 'PEM',
    'ssl.keystore.location': join(certificatesDir, 'node.pem'),
    'ssl.truststore.type': 'PEM',
    'ssl.truststore.location': join(certificatesDir, 'ca.pem'),
    'sasl.enabled.mechanisms': 'PLAIN',
    'sasl.mechanism.inter.broker.protocol': 'PLAIN',
    'listener.name.sasl_ssl.plain.sasl.jaas.config':
      'org.apache.kafka.common.security.plain.PlainLoginModule required username="admin" password="admin-secret" user_admin="admin-secret" user_alice="alice-secret";',
    'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'super.users': 'User:admin;User:ANONYMOUS',
    'ottla.http.address': `127.0.0.1:${httpPort}`,
  }
  const file = join(dir, 'server.properties')
  writeFileSync(
    file,
    Object.entries(keys)
      .map(([key, value]) => `${key}=${value}\n`)
      .join(''),
  )
  return file
}

export async function logIn(page: Page, name: string, password: string): Promise<void> {
  // The page before the login can have a field with the same label.
  await page.getByRole('heading', { name: 'Log in' }).waitFor()
  await page.getByLabel('Name').fill(name)
  await page.getByLabel('Password').fill(password)
  await page.getByRole('button', { name: 'Log in' }).click()
}

/** Logs in as a user without permissions, and then as one who may do everything. */
export async function logInAndOut(page: Page): Promise<void> {
  await page.goto('/topics')
  await page.getByRole('heading', { name: 'Log in' }).waitFor()
  const problems = await accessProblems(page, 'the login')
  if (problems.length > 0) throw new Error(problems.join('; '))
  await logIn(page, 'alice', 'wrong')
  await page.getByText('Invalid username or password').waitFor()
  await logIn(page, 'alice', 'alice-secret')
  await page.getByRole('heading', { name: 'Topics' }).waitFor()
  await page.goto('/access')
  await page.getByText('You are not authorized to view users and ACLs').waitFor()
  await page.goto('/audit')
  await page.getByText('You are not authorized to view the audit log').waitFor()
  await page.goto('/schemas')
  await page.getByText('You are not authorized to view schemas').waitFor()
  await page.goto('/topics/orders/write')
  await page.getByText("determine the topic's schema: This operation requires READ").waitFor()
  const canSubmit = (): Promise<boolean> => page.evaluate('document.querySelector("form.write").checkValidity()')
  if (await canSubmit()) throw new Error('the form would write without a schema, although nobody has chosen that')
  await page.getByLabel('Write without a schema').click()
  if (!(await canSubmit())) throw new Error('the form does not accept the choice to write without a schema')
  await page.getByRole('button', { name: 'Log out' }).waitFor()
  problems.push(...(await problemsOf(page, 'a page after the login')))
  if (problems.length > 0) throw new Error(problems.join('; '))
  await page.goto('/create-topic?name=orders')
  await page.getByRole('button', { name: 'Create topic' }).click()
  await page
    .getByText(/not authorized|authorization|may not/i)
    .first()
    .waitFor()
  await page.getByRole('button', { name: 'Log out' }).click()
  await logIn(page, 'admin', 'admin-secret')
  await page.getByRole('heading', { name: 'Log in' }).waitFor({ state: 'detached' })
  await page.goto('/create-topic?name=orders')
  await page.getByRole('button', { name: 'Create topic' }).click()
  await page.getByRole('heading', { name: 'orders' }).waitFor()
  await page.goto('/audit?user=alice')
  await page.getByRole('row', { name: /Create topics .*orders .*Denied/ }).waitFor()
}
