import { describe, expect, it } from 'vitest'
import { parsePrincipalRules } from './principal-rules.ts'

const NAME = 'CN=kafka.example.com,OU=Servers,O=Example,L=Berlin,C=DE'

describe('ssl.principal.mapping.rules', () => {
  it.each([
    ['DEFAULT', NAME],
    ['RULE:^CN=(.*?),OU=Servers.*$/$1/', 'kafka.example.com'],
    ['RULE:^CN=(.*?),OU=Other.*$/$1/, RULE:^CN=(.*?),OU=(.*?),.*$/$1@$2/U', 'KAFKA.EXAMPLE.COM@SERVERS'],
    ['RULE:^OU=.*$/x/L,DEFAULT', NAME],
    ['RULE:^.*O=([^,]+).*$/$1\\/x/L', 'example/x'],
    ['RULE:^OU=.*$/x/', null],
    ['RULE:^.*O=([^,]+).*$/DOMAIN\\\\$1/', 'DOMAIN\\Example'],
    ['RULE:^.*O=([^,]+).*$/\\$1/', '$1'],
    ['RULE:^.*O=([^,]+).*$/$1@$2/', 'Example@$2'],
    [`RULE:^.*O=([^,]+).*$/$\{missing}/,DEFAULT`, null],
  ])('%s', (text, expected) => {
    expect(parsePrincipalRules(text)!(NAME)).toBe(expected)
  })

  it.each(['RULE:a', 'RULE:(/x/', 'default', 'RULE:a/b/X'])('%s is not a rule', (text) => {
    expect(parsePrincipalRules(text)).toBe(null)
  })
})
