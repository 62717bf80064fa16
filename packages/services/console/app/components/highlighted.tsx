import type { VNode } from 'preact'
import { useMemo } from 'preact/hooks'
import { detectLanguage, type Language, tokenize } from '../tokens.ts'

/** Syntax-highlights a schema or JSON. For a fragment, pass the `language` of the whole text. */
export function HighlightedCode({ text, language }: { readonly text: string; readonly language?: Language }): VNode {
  return useMemo(
    () => (
      <>
        {tokenize(text, language ?? detectLanguage(text)).map((token, index) =>
          token.kind === null ? (
            token.text
          ) : (
            <span key={index} class={`syntax-${token.kind}`}>
              {token.text}
            </span>
          ),
        )}
      </>
    ),
    [text, language],
  )
}
