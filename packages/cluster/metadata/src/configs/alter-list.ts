/** Applies APPEND or SUBTRACT of IncrementalAlterConfigs (KIP-339) to a list value. Items are not trimmed. */
export function alterList(current: string, operation: 'append' | 'subtract', value: string): string {
  const items = new Set(current.split(',').filter((item) => item !== ''))
  for (const operand of value.split(',')) {
    if (operation === 'append') items.add(operand)
    else items.delete(operand)
  }
  return [...items].join(',')
}
