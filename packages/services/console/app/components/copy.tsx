import { useSignal } from '@preact/signals'
import type { VNode } from 'preact'

const FEEDBACK_MS = 2000

interface CopyProps {
  readonly label: string
  readonly text: () => string | Promise<string>
  readonly kind?: string
}

export function CopyButton({ label, text, kind = '' }: CopyProps): VNode {
  const result = useSignal<string | null>(null)
  const copy = async (): Promise<void> => {
    try {
      await writeClipboard(text())
      result.value = 'Copied'
    } catch {
      result.value = 'Not copied'
    }
    setTimeout(() => {
      result.value = null
    }, FEEDBACK_MS)
  }
  return (
    <button class={`button ${kind}`} type="button" onClick={() => void copy()}>
      {result.value ?? label}
    </button>
  )
}

/** Safari allows a write only during the click. So the clipboard gets the promise, and waits for the text itself. */
async function writeClipboard(text: string | Promise<string>): Promise<void> {
  if (typeof text === 'string') return await navigator.clipboard.writeText(text)
  const blob = text.then((all) => new Blob([all], { type: 'text/plain' }))
  await navigator.clipboard.write([new ClipboardItem({ 'text/plain': blob })])
}
