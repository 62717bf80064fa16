const TIMEOUT_MS = 10_000

/** Asks another server. Resolves to null if it does not answer. */
export async function ask(url: string): Promise<{ readonly status: number; readonly text: string } | null> {
  try {
    const answer = await fetch(url, { signal: AbortSignal.timeout(TIMEOUT_MS) })
    return { status: answer.status, text: await answer.text() }
  } catch {
    return null
  }
}
