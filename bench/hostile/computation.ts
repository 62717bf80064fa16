/** User-supplied computation: SQL, the rules of data contracts, and record filters. */
import type { SimRandom } from '@ottla/io-sim'
import { list, requestOf, WAIT_MS } from './http.ts'
import { type Input, sizeUpTo } from './input.ts'
import { sendBytes } from './sockets.ts'

type Shapes = Readonly<Record<string, readonly [maxSize: number, build: (size: number) => string]>>

const nested = (depth: number, open: string, inner: string, close: string): string =>
  open.repeat(depth) + inner + close.repeat(depth)

const CONDITIONS: Shapes = {
  'open comments': [300_000, (n) => '/* '.repeat(n)],
  parentheses: [100_000, (n) => nested(n, '(', 'n = 1', ')')],
  disjunctions: [50_000, (n) => list(n, (at) => `n = ${at}`, ' or ')],
  'list items': [100_000, (n) => `n in (${list(n, String)})`],
  digits: [900_000, (n) => `n = ${'9'.repeat(n)}.5`],
  wildcards: [10_000, (n) => `text like '${'%a'.repeat(n)}b'`],
  replacements: [40, (n) => `${nested(n, 'replace(', 'text', ", 'a', 'aaaaaaaa')")} = ''`],
  'padding characters': [2_000_000_000, (n) => `lpad(text, ${n}, 'a') = ''`],
  'pattern repetitions': [1000, (n) => `regexp_replace(text, '(a{1,${n}})*b', '') = ''`],
}

const RULES: Shapes = {
  replacements: [20, (n) => `size(message.text${".replace('a', message.text)".repeat(n)}) > 0`],
  searches: [200, (n) => list(n, () => "(message.text + message.text).lastIndexOf(message.text + 'b') < 0", ' && ')],
  comprehensions: [30, (n) => nested(n, '[1, 2, 3, 4, 5, 6, 7, 8].all(x, ', 'true', ')')],
  parentheses: [20_000, (n) => nested(n, '(', 'true', ')')],
}

/** The value of the record in the topic `sample`. */
export const SAMPLE: object = { n: 1, text: 'a'.repeat(20_000) }

function pickShape(random: SimRandom, shapes: Shapes): { text: string; shape: string } {
  const [name, [maxSize, build]] = random.pick(Object.entries(shapes))
  const size = sizeUpTo(random, maxSize)
  return { text: build(size), shape: `${size} ${name}` }
}

/** Waits for the whole response, because these services send their headers before they compute. */
async function post(url: string, body: object): Promise<void> {
  const headers = { 'content-type': 'application/json', accept: 'application/json, text/event-stream' }
  await fetch(url, { method: 'POST', headers, body: JSON.stringify(body), signal: AbortSignal.timeout(WAIT_MS) })
    .then((response) => response.arrayBuffer())
    .catch(() => {})
}

export function hostileQuery(random: SimRandom): Input {
  const { text, shape } = pickShape(random, CONDITIONS)
  const ksql = `select n from sample where ${text};`
  return { way: 'SQL', description: `a query with ${shape}`, send: ({ sql }) => post(`${sql}/query`, { ksql }) }
}

export function hostileToolCall(random: SimRandom): Input {
  const { text, shape } = pickShape(random, CONDITIONS)
  const params = random.pick([
    { name: 'query_sql', arguments: { query: `select n from sample where ${text}` } },
    { name: 'search_records', arguments: { topic: 'sample', filter: text } },
  ])
  const call = { jsonrpc: '2.0', id: 1, method: 'tools/call', params }
  return { way: 'MCP', description: `${params.name} with ${shape}`, send: ({ mcp }) => post(mcp, call) }
}

export function hostileFilter(random: SimRandom): Input {
  const { text, shape } = pickShape(random, CONDITIONS)
  const request = requestOf('GET', `/api/topics/sample/records?filter=${encodeURIComponent(text)}`, '')
  return {
    way: 'filters',
    description: `a filter with ${shape}`,
    send: ({ http }) => sendBytes(http, request, WAIT_MS),
  }
}

/** The registry compiles the rule. The gateway runs it for a structured value, and the broker for raw bytes. */
export function hostileRule(random: SimRandom): Input {
  const { text: expr, shape } = pickShape(random, RULES)
  const contract = {
    schemaType: 'JSON',
    schema: '{"type":"object"}',
    metadata: { properties: { 'ottla.enforce': 'value' } },
    ruleSet: { domainRules: [{ name: 'rule', kind: 'CONDITION', mode: 'WRITE', type: 'CEL', expr }] },
  }
  return {
    way: 'rules',
    description: `a rule with ${shape}`,
    send: async ({ registry, gateway }) => {
      const subject = `${registry}/subjects/ruled-value/versions`
      await post(subject, contract)
      await post(`${gateway}/topics/ruled/records`, { records: [{ value: SAMPLE }] })
      const latest = await fetch(`${subject}/latest`)
        .then((response) => response.json())
        .catch(() => ({}))
      const value = Buffer.concat([Buffer.alloc(5), Buffer.from(JSON.stringify(SAMPLE))])
      value.writeInt32BE((latest as { id?: number }).id ?? 0, 1)
      const body = JSON.stringify({ records: [{ value: value.toString('base64') }] })
      await sendBytes(
        gateway,
        requestOf('POST', '/topics/ruled', body, 'application/vnd.kafka.binary.v2+json'),
        WAIT_MS,
      )
    },
  }
}
