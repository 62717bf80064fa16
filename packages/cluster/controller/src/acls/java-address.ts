/**
 * Writes an IPv6 address like Java, with all eight groups, because ACLs for Apache Kafka contain it in this form. Other
 * addresses stay unchanged.
 */
export function javaAddress(host: string): string {
  if (!host.includes(':')) return host
  const [head = '', tail] = host.split('%')[0]!.split('::')
  const groups = (part: string): string[] =>
    part === '' ? [] : part.split(':').map((group) => parseInt(group, 16).toString(16))
  const [first, last] = [groups(head), groups(tail ?? '')]
  const zeros = tail === undefined ? 0 : Math.max(0, 8 - first.length - last.length)
  return [...first, ...Array.from({ length: zeros }, () => '0'), ...last].join(':')
}
