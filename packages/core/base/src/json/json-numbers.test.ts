import { expect, it } from 'vitest'
import * as jsonNumbers from './json-numbers.ts'

it('keeps all digits, also beside numbers that a caller formats', () => {
  const { parseJson, parseJsonNumbers, stringifyJson, stringifyJsonNumbers } = jsonNumbers
  expect(parseJsonNumbers('[1.0]', (_, source) => source)).toEqual(['1.0'])
  expect(() => parseJsonNumbers('[1.2.3]', Number)).toThrow(SyntaxError)
  const nested = '{"7":[9007199254740993,-1.5,"\\"2",0.10000000000000001],"__proto__":0.10000000000000001}'
  for (const text of [nested, '0.10000000000000001']) {
    expect([stringifyJson(parseJson(text)), stringifyJsonNumbers(parseJson(text), String)]).toEqual([text, text])
  }
  const circular = parseJson(nested) as Record<string, unknown>
  circular['self'] = circular
  expect(() => stringifyJson(circular)).toThrow(TypeError)
})

it.each(['#', '[#]', '[0,#]', '{"a":#}', '{"a":\n\t#}'])('finds a long number in %j', (template) => {
  for (const number of ['9007199254740993', '-9007199254740993', '0.12345678901234567891', '1.5e-400']) {
    const text = template.replace('#', number)
    expect(jsonNumbers.parseJson(text)).not.toEqual(JSON.parse(text))
  }
})
