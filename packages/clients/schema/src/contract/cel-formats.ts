/** The functions that Confluent's clients add to CEL, for the formats of strings. Each needs linear time. */
import { type CelFunc, CelScalar, celMethod } from '@bufbuild/cel'

function isHostname(text: string): boolean {
  const labels = text.replace(/\.$/, '').split('.')
  return text.length <= 253 && labels.every((label) => /^[a-z\d](?:[a-z\d-]{0,61}[a-z\d])?$/i.test(label))
}

function isEmail(text: string): boolean {
  const [local = '', host = '', ...others] = text.split('@')
  const isLocal = local.length <= 64 && local.split('.').every((atom) => /^[\w!#$%&'*+/=?^`{|}~-]+$/.test(atom))
  return others.length === 0 && isLocal && isHostname(host)
}

function isIpv4(text: string): boolean {
  const parts = text.split('.')
  return parts.length === 4 && parts.every((part) => /^(?:0|[1-9]\d{0,2})$/.test(part) && Number(part) < 256)
}

const hasUriCharacters = (text: string): boolean => !/[^\w\-.~:/?#[\]@!$&'()*+,;=%]|%(?![\da-f]{2})/i.test(text)

const CHECKS: Readonly<Record<string, (text: string) => boolean>> = {
  isEmail,
  isHostname,
  isIpv4,
  isIpv6: (text) => /^[\da-f:.]+$/i.test(text) && URL.canParse(`http://[${text}]`),
  isUri: (text) => hasUriCharacters(text) && URL.canParse(text),
  isUriRef: (text) => hasUriCharacters(text) && URL.canParse(text, 'http://host/'),
  isUuid: (text) => /^[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}$/i.test(text),
}

export const FORMAT_FUNCTIONS: readonly CelFunc[] = Object.entries(CHECKS).map(([name, check]) =>
  celMethod(name, CelScalar.STRING, [], CelScalar.BOOL, function (this: string) {
    return check(this)
  }),
)
