/** Each service refuses a wrong body in its own format of errors, and names the field. */
import { Kafka } from '@ottla/client'
import { startRegistry } from '@ottla/host'
import { expect, it, onTestFinished } from 'vitest'
import { startWorker } from './connect.test-support.ts'
import { start, startBroker } from './users.test-support.ts'

const TOO_LARGE = JSON.stringify({ name: 'x'.repeat(8 * 1024 * 1024) })

type Case = readonly [request: string, body: string, code: number, message: string]

/** `code` is the status, or an `error_code` that begins with it. */
async function expectRefusals(url: string, cases: readonly Case[]): Promise<void> {
  for (const [request, body, code, message] of cases) {
    const [method, path] = request.split(' ') as [string, string]
    const response = await fetch(url + path, { method, body, headers: { 'content-type': 'application/json' } })
    const json = (await response.json()) as { error_code?: number; message?: string; error?: { message: string } }
    expect([response.status, json.error_code ?? code, json.message ?? json.error?.message], request).toEqual([
      Number(String(code).slice(0, 3)),
      code,
      expect.stringContaining(message),
    ])
  }
}

async function startNode(): Promise<{ url: string; brokers: string[] }> {
  const { node, http } = await start({ 'authorizer.class.name': '' })
  return { url: `http://127.0.0.1:${http!.port}`, brokers: [`127.0.0.1:${node.addresses.get('PLAINTEXT')!.port}`] }
}

it('the console', async () => {
  await expectRefusals((await startNode()).url, [
    ['POST /api/topics', '{"name":5}', 400, '`name` must be a string'],
    ['POST /api/topics', '{"name":null}', 400, '`name` must be a string'],
    ['POST /api/topics', '{"name":"a","partitions":1.5}', 400, '`partitions` must be an integer'],
    ['POST /api/topics', '{"name":"a","settings":{"b":1}}', 400, '`settings` must be an object with string values'],
    ['POST /api/topics/a/records', '{"headers":[{"name":1}]}', 400, '`headers.0.name`'],
    ['DELETE /api/topics/a/records', '[]', 400, 'the body must be a JSON object'],
    ['DELETE /api/topics/a/records', '{"partition":0}', 400, '`before`'],
    ['POST /api/topics', 'null', 400, 'the body must be a JSON object'],
    ['POST /api/topics', '{', 400, 'not valid JSON'],
    ['POST /api/topics', TOO_LARGE, 413, 'exceeds 8388608 bytes'],
  ])
})

it('the login', async () => {
  await expectRefusals(`http://127.0.0.1:${(await startBroker()).http!.port}`, [
    ['POST /api/session', '{"name":"a","password":null}', 400, '`password` must be a string'],
    ['POST /api/session', '{', 400, 'must be JSON'],
    ['POST /api/session', JSON.stringify('x'.repeat(10_000)), 400, 'exceeds 10000 bytes'],
  ])
})

it('the registry', async () => {
  const { brokers } = await startNode()
  const connect = async (): Promise<Kafka> => new Kafka({ brokers, logger: 'error' })
  const registry = await startRegistry({ host: '127.0.0.1', port: 0, connect })
  onTestFinished(() => registry.close())
  const register = 'POST /subjects/a/versions'
  await expectRefusals(registry.url, [
    [register, '{"schema":5}', 422, '`schema` must be a string'],
    [register, '{"schema":null}', 422, '`schema` must be a string'],
    [register, '{"schema":"","schemaType":1}', 422, '`schemaType`'],
    [register, '{"schema":"","references":[{"name":"a"}]}', 42201, '`references.0.subject`'],
    [register, '{"schema":"","ruleSet":{"domainRules":[{"name":"a"},{"name":"a"}]}}', 42210, '`domainRules`'],
    [register, 'null', 422, 'the body must be a JSON object'],
    [register, '{', 400, 'not valid JSON'],
    [register, TOO_LARGE, 413, 'exceeds 8388608 bytes'],
    ['PUT /config', '{"compatibility":1}', 42203, 'Invalid compatibility level'],
    ['PUT /config', '{"normalize":"yes"}', 422, '`normalize`'],
    ['PUT /mode', '{"mode":null}', 42204, 'Invalid mode'],
    ['PUT /subjects', '{}', 405, 'HTTP 405 Method Not Allowed'],
    ['PUT /contexts/.shop/nothing', '{}', 404, 'HTTP 404 Not Found'],
  ])
})

it('Kafka Connect', async () => {
  const worker = await startWorker({ brokers: (await startNode()).brokers, logger: 'error' }, {})
  onTestFinished(() => worker.close())
  await expectRefusals(worker.url, [
    ['POST /connectors', '{"name":5,"config":{}}', 400, '`name` must be a string'],
    ['POST /connectors', '{"name":"a","config":null}', 400, '`config` must be a JSON object'],
    ['POST /connectors', '{"name":"a","config":{},"initial_state":"x"}', 400, '`initial_state` must be one of'],
    ['PUT /connectors/a/config', 'null', 400, 'the body must be a JSON object'],
    ['POST /connectors', '{', 400, 'not valid JSON'],
    ['POST /connectors', TOO_LARGE, 413, 'exceeds 8388608 bytes'],
  ])
})
