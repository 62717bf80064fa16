/** The record browser: search, volume chart and record details. */

import { useSignal } from '@preact/signals'
import type { VNode } from 'preact'
import { useEffect, useRef } from 'preact/hooks'
import type { PartitionRow } from '../../../src/api-types.ts'
import { MaskNotice } from '../../components/masked.tsx'
import { FailureNotice } from '../../components/notice.tsx'
import { navigate, queryParam, withQuery } from '../../state/route.ts'
import { RecordDetail } from './detail.tsx'
import { omissionParameters, SkippedPartitionsNotice, UndecodedNotice } from './left-out.tsx'
import { RecordList } from './list.tsx'
import { ProtoAction, ProtoNotice, useProtoDecoding } from './proto-files.tsx'
import { hasChart, QueryBar } from './query-bar.tsx'
import { SavedFilters } from './saved-filters.tsx'
import { useSearch } from './search.ts'
import { VolumeChart } from './volume.tsx'

const SEARCH_PARAMETERS = ['start', 'at', 'until', 'partition', 'filter', 'isolation']
const DECODING_PARAMETERS = ['keyWindow', 'unmask']
/** Prompts for the start positions that require a value. */
const PROMPTS = new Map([
  ['time', ['Choose a time', 'Enter it above, or click the chart.']],
  ['offset', ['Enter an offset', 'Without a partition, the list begins at this offset in each partition.']],
  ['group', ['Choose a group', 'The list begins with the first record that the group has not committed.']],
])

interface MessagesProps {
  readonly name: string
  readonly partitions: readonly PartitionRow[]
}

export function Messages({ name, partitions }: MessagesProps): VNode {
  const path = `/api/topics/${encodeURIComponent(name)}`
  // Incremented to change the URL, which repeats the search.
  const again = useSignal(0)
  const proto = useProtoDecoding(name, again.value)
  const parametersOf = (names: readonly string[]): URLSearchParams => {
    const given = names.map((parameter) => [parameter, queryParam(parameter)]).filter(([, value]) => value !== '')
    return new URLSearchParams([...given, ...(proto.parameters ?? []).map((pair) => [...pair])])
  }
  const parameters = parametersOf([...SEARCH_PARAMETERS, ...DECODING_PARAMETERS])
  const decoding = parametersOf(DECODING_PARAMETERS).toString()
  const isLive = queryParam('start') === 'live'
  const list = useRef<HTMLDivElement>(null)
  const isReading = (): boolean =>
    queryParam('paused') !== '' || queryParam('record') !== '' || (list.current?.getBoundingClientRect().top ?? 0) < 0
  const searched = `${path}/records?${parameters.toString()}&again=${again.value}`
  const prompt = queryParam('at') === '' ? PROMPTS.get(queryParam('start')) : undefined
  const columns = queryParam('columns') === '' ? '' : `&columns=${encodeURIComponent(queryParam('columns'))}`
  const isReady = prompt === undefined && proto.parameters !== null
  const control = useSearch(isReady ? searched : null, columns, isLive, isReading)
  const { search, loadMore, dropDeleted } = control
  useEffect(() => dropDeleted(partitions), [partitions.map(({ start }) => start).join()])
  const { records, error, reached, isRunning, maskFailure, understood } = search.value
  useInfiniteScroll(loadMore, searched, isRunning)
  const chosen = queryParam('record')
  return (
    <>
      <QueryBar topic={name} repeat={() => again.value++} />
      <SavedFilters topic={name}>
        <ProtoAction decoding={proto} />
      </SavedFilters>
      <ProtoNotice decoding={proto} />
      {error !== null && <SearchFailure error={error} retry={() => again.value++} />}
      {understood !== null && <p class="soft gap">{understood}</p>}
      <MaskNotice isMasked={search.value.isMasked} text={describeMasks(maskFailure)} />
      <SkippedPartitionsNotice leftOut={search.value.leftOut} />
      <UndecodedNotice reason={maskFailure === null ? search.value.undecoded : null} />
      {hasChart() && (
        <VolumeChart path={path} records={records} reached={reached} selectedPosition={chosen} onSeek={seekTo} />
      )}
      <div class={chosen === '' ? 'browser' : 'browser split'} ref={list}>
        {proto.parameters === null ? null : prompt === undefined ? (
          <RecordList
            control={control}
            isLive={isLive}
            selectedPosition={chosen}
            file={`${path}/export?${parameters.toString()}${columns}${omissionParameters(search.value)}`}
          />
        ) : (
          <div class="list">
            <section class="empty">
              <h2>{prompt[0]}</h2>
              <p>{prompt[1]}</p>
            </section>
          </div>
        )}
        {chosen !== '' && proto.parameters !== null && (
          <RecordDetail
            key={`${chosen} ${decoding}`}
            topic={name}
            decoding={decoding}
            path={path}
            position={chosen}
            records={records}
          />
        )}
      </div>
    </>
  )
}

function describeMasks(failure: string | null): string {
  if (failure === null) return 'Tagged fields are masked, including in filters and exports.'
  return `Records are hidden, because a request to the schema registry failed: ${failure}`
}

interface SearchFailureProps {
  readonly error: { readonly code: string; readonly message: string }
  readonly retry: () => void
}

function SearchFailure({ error, retry }: SearchFailureProps): VNode {
  if (error.code === 'INVALID_FILTER') {
    return (
      <p class="bad-text gap" role="alert">
        {error.message}
      </p>
    )
  }
  return (
    <div class="gap">
      <FailureNotice text={error.message}>
        <button class="button small" type="button" onClick={retry}>
          Search again
        </button>
      </FailureNotice>
    </div>
  )
}

/** Calls `loadMore` when the user scrolls near the end of the page. */
function useInfiniteScroll(loadMore: () => void, searchUrl: string, isRunning: boolean): void {
  useEffect(() => {
    const onScroll = (): void => {
      const remainingPx = document.documentElement.scrollHeight - window.scrollY - window.innerHeight
      if (remainingPx < 3 * window.innerHeight && window.scrollY > 0) loadMore()
    }
    // The user may have reached the end while the last part was still loading.
    onScroll()
    window.addEventListener('scroll', onScroll, { passive: true })
    return () => window.removeEventListener('scroll', onScroll)
  }, [searchUrl, isRunning])
}

function seekTo(time: number): void {
  navigate(withQuery({ start: 'time', at: String(time), until: '', record: '' }))
}
