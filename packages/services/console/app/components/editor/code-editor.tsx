/** The editor for SQL and schemas. CodeMirror is large, so only lazily loaded pages may import this module. */
import {
  acceptCompletion,
  autocompletion,
  closeBrackets,
  closeBracketsKeymap,
  closeCompletion,
  insertBracket,
  moveCompletionSelection,
} from '@codemirror/autocomplete'
import { defaultKeymap, history, historyKeymap } from '@codemirror/commands'
import { bracketMatching, indentOnInput } from '@codemirror/language'
import { nextDiagnostic, setDiagnostics } from '@codemirror/lint'
import { Annotation, Compartment, type Extension } from '@codemirror/state'
import { EditorView, highlightSpecialChars, keymap, lineNumbers, placeholder } from '@codemirror/view'
import type { VNode } from 'preact'
import { useLayoutEffect, useRef } from 'preact/hooks'
import { theme } from './theme.ts'

export interface EditorError {
  readonly message: string
  /** Character offsets in the current text. Without `to`, the word at `from` is underlined. */
  readonly from: number
  readonly to?: number
}

interface CodeEditorProps {
  readonly label: string
  readonly value: string
  /** Highlighting and completion. Keep it stable between renders, because a new value reconfigures the editor. */
  readonly language: Extension
  readonly error: EditorError | null
  readonly example?: string
  readonly onChange: (value: string) => void
  /** Called for Ctrl+Enter, or Cmd+Enter on macOS. */
  readonly onSubmit?: () => void
}

const languageSlot = new Compartment()
const setByPage = Annotation.define<true>()

export function CodeEditor(props: CodeEditorProps): VNode {
  const { value, language, error } = props
  const host = useRef<HTMLDivElement>(null)
  const view = useRef<EditorView | null>(null)
  const latestProps = useRef(props)
  latestProps.current = props
  useLayoutEffect(() => {
    // In a document, CodeMirror injects a <style> element, which the Content Security Policy blocks. In a shadow root,
    // it uses a constructed style sheet instead.
    const root = host.current!.attachShadow({ mode: 'open' })
    const editor = new EditorView({ root, parent: root, doc: value, extensions: extensions(() => latestProps.current) })
    view.current = editor
    return () => editor.destroy()
  }, [])
  useLayoutEffect(() => view.current!.dispatch({ effects: languageSlot.reconfigure(language) }), [language])
  useLayoutEffect(() => {
    const { doc } = view.current!.state
    if (doc.toString() === value) return
    view.current!.dispatch({ changes: { from: 0, to: doc.length, insert: value }, annotations: setByPage.of(true) })
  }, [value])
  useLayoutEffect(() => underlineError(view.current!, error), [error?.message, error?.from, error?.to])
  const showError = (): void => {
    view.current!.focus()
    nextDiagnostic(view.current!)
  }
  return (
    <div class="code-editor">
      <div ref={host} />
      <p>
        <span aria-live="polite">
          {error !== null && (
            <button type="button" class="link bad-text" title={`${error.message} (F8)`} onClick={showError}>
              Error at {describePosition(value, error.from)}
            </button>
          )}
        </span>
        <span class="dim wide">Ctrl+Space for suggestions</span>
      </p>
    </div>
  )
}

function extensions(props: () => CodeEditorProps): Extension {
  const { label, example } = props()
  const submit = (view: EditorView): boolean => {
    closeCompletion(view)
    props().onSubmit?.()
    return true
  }
  return [
    languageSlot.of([]),
    theme,
    lineNumbers(),
    highlightSpecialChars(),
    history(),
    indentOnInput(),
    bracketMatching(),
    closeBrackets(),
    // Enter accepts only a suggestion that the user has selected. Otherwise it ends the line.
    autocompletion({ selectOnOpen: false, icons: false, maxRenderedOptions: 10 }),
    example === undefined ? [] : placeholder(example),
    keymap.of([
      { key: 'Mod-Enter', run: submit },
      // Without a suggestion, Tab moves the focus, so the editor is not a keyboard trap.
      {
        key: 'Tab',
        run: (view) => acceptCompletion(view) || (moveCompletionSelection(true)(view) && acceptCompletion(view)),
      },
      { key: 'F8', run: nextDiagnostic },
      ...closeBracketsKeymap,
      ...defaultKeymap,
      ...historyKeymap,
    ]),
    EditorView.lineWrapping,
    EditorView.domEventHandlers({ beforeinput: typeOverSelection }),
    EditorView.contentAttributes.of({ 'aria-label': label, tabindex: '0' }),
    EditorView.updateListener.of(({ transactions, state }) => {
      const isEdited = transactions.some((change) => change.docChanged && change.annotation(setByPage) !== true)
      if (isEdited) props().onChange(state.doc.toString())
    }),
  ]
}

/** Chromium would preserve the replaced text's color with an inline style, and report a policy violation. */
function typeOverSelection({ inputType, data }: InputEvent, view: EditorView): boolean {
  const { state } = view
  if (inputType !== 'insertText' || data === null || view.compositionStarted || state.selection.main.empty) return false
  const typed = { userEvent: 'input.type', scrollIntoView: true }
  view.dispatch(insertBracket(state, data) ?? state.update(state.replaceSelection(data), typed))
  return true
}

function underlineError(view: EditorView, error: EditorError | null): void {
  const { state } = view
  if (error === null) return view.dispatch(setDiagnostics(state, []))
  const from = Math.min(error.from, state.doc.length)
  const to = Math.min(error.to ?? Math.max(from + 1, state.wordAt(from)?.to ?? 0), state.doc.length)
  view.dispatch(setDiagnostics(state, [{ from, to, severity: 'error', message: error.message }]))
}

function describePosition(text: string, offset: number): string {
  const lines = text.slice(0, offset).split('\n')
  return `line ${lines.length}, column ${lines.at(-1)!.length + 1}`
}
