import type { VNode } from 'preact'
import { useMemo } from 'preact/hooks'
import { type Language, languageOf, tokensOf } from '../tokens.ts'

/** A schema or JSON with syntax colours. A part of a text needs the `language` of the whole. */
export function Highlighted({ text, language }: { readonly text: string; readonly language?: Language }): VNode {
  return useMemo(
    () => (
      <>
        {tokensOf(text, language ?? languageOf(text)).map((token, at) =>
          token.kind === null ? (
            token.text
          ) : (
            <span key={at} class={`syntax-${token.kind}`}>
              {token.text}
            </span>
          ),
        )}
      </>
    ),
    [text, language],
  )
}
