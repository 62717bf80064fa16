/** True if an id has only spaces and control characters. Kafka treats it as empty. A missing id is not blank. */
export function isBlank(id: string | null): boolean {
  return id !== null && !/[!-\uffff]/.test(id)
}
