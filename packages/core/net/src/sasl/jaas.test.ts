import { expect, it } from 'vitest'
import { parseJaas } from './jaas.ts'

it.each([
  'a.Module REQUIRED username="alice" password="a b";',
  // A properties file drops the indentation of a continued line.
  'a.Module required username="alice"password="a b";',
  "a.Module required username='alice' password='a b' ;",
  'a.Module required password="a b" username=alice;',
])('reads %s like Apache Kafka', (entry) => {
  expect(Object.fromEntries(parseJaas(entry) ?? [])).toEqual({ username: 'alice', password: 'a b' })
})

it('reads a module without options', () => {
  expect(parseJaas('a.Module required;')).toEqual(new Map())
})

it.each(['a.Module requireda="b";', 'a.Module required a="b"', "a.Module required a='b;", 'a.Module required a;'])(
  'refuses %s',
  (entry) => {
    expect(parseJaas(entry)).toBeNull()
  },
)
