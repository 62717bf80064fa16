import { describe, expect, it } from 'vitest'
import { MAX_LEADING_GAP } from '../segment/format.ts'
import { decideRecovery, type RecoveryAction } from './decision.ts'
import type {
  AbsentReplicaEvidence,
  ActiveSegmentEvidence,
  Evidence,
  JournaledSegmentEvidence,
  LastBatchEvidence,
  LogEvidence,
  MissingLogEvidence,
  SealedSegmentEvidence,
  TailEvidence,
  UnlistedLogEvidence,
  WalEvidence,
  WalFaultEvidence,
  WalFileEvidence,
} from './evidence.ts'

/** One short line for each action that has an effect. */
function decide(evidence: Evidence): string[] {
  return decideRecovery(evidence).flatMap((action) => (action.type === 'log' ? [] : summarize(action)))
}

function summarize(action: RecoveryAction): string {
  if (action.type === 'declare-loss') {
    const { status, partition, ranges, salvage } = action.loss
    const offsets = ranges.map(({ from, to }) => ` ${from}..${to ?? '?'}`).join('')
    return `${status} ${partition}${offsets}${salvage === undefined ? '' : ', to salvage'}`
  }
  if (action.type === 'mark-damaged') {
    const { mayBeCompaction, gapEnd } = action.anomaly
    return `damaged${gapEnd === undefined ? '' : ` before ${gapEnd}`}${mayBeCompaction ? ', unless compacted' : ''}`
  }
  if (action.type === 'distrust') return `distrust ${String(action.partitions)}`
  if (action.type === 'add-placeholder') return `placeholder at ${action.baseOffset}`
  return action.type === 'verify-segment' ? `verify ${action.size} bytes of ${action.path}` : action.type
}

type Case<T> = [title: string, changes: Partial<T>, expected: string[]]

describe('the write-ahead log', () => {
  const segment = (id: number, changes: Partial<JournaledSegmentEvidence> = {}): JournaledSegmentEvidence => ({
    markerId: id,
    partition: `t-${id}`,
    path: `s${id}`,
    file: 'present',
    isLast: true,
    journaledSize: 100,
    holePosition: null,
    ...changes,
  })
  const file = (changes: Partial<WalFileEvidence> = {}): WalFileEvidence => ({
    path: 'f',
    keptPath: 'kept',
    end: 900,
    expectedEnd: null,
    lastCommitStart: 500,
    faults: [],
    unmatchedMarkerIds: [],
    ...changes,
  })
  /** By default in the payload of an entry of the first segment, which reached position 150. */
  const fault = (position: number, changes: Partial<WalFaultEvidence> = {}): WalFaultEvidence => ({
    position,
    isIncomplete: false,
    entry: { markerId: 1, position: 100, length: 50 },
    ...changes,
  })
  const withFaults = (...faults: WalFaultEvidence[]) => ({ files: [file({ faults })] })
  const wal: WalEvidence = {
    kind: 'wal',
    path: 'wal',
    isStale: false,
    markedPartitions: ['t-1', 't-2'],
    segments: [segment(1), segment(2)],
    comparedSegments: [],
    files: [file()],
  }
  const compared = { segments: [], comparedSegments: wal.segments }
  const incomplete = { isIncomplete: true }
  const first = ['suspected t-1', 'distrust t-1']
  const both = ['suspected t-1', 'suspected t-2', 'distrust t-1,t-2', 'keep-wal-file']
  const verify = (size: number) => [`verify ${size} bytes of s1`, 'verify 100 bytes of s2']

  it.for<Case<WalEvidence>>([
    ['is intact', {}, []],
    ['is intact and was rolled', { files: [file({ expectedEnd: 900 }), file()] }, []],
    ['is missing, and nothing depends on it', { files: [], markedPartitions: [], segments: [] }, []],
    ['is missing', { files: [] }, ['suspected t-1', 'suspected t-2', 'distrust all']],
    ['has a torn last commit', withFaults(fault(500, incomplete)), []],
    ['has a torn last commit with wrong bytes too', withFaults(fault(500), fault(700, incomplete)), []],
    ['has wrong bytes in a complete last commit', withFaults(fault(500)), [...first, 'keep-wal-file', ...verify(100)]],
    [
      'lacks a part of an earlier commit',
      withFaults(fault(499, incomplete)),
      [...first, 'keep-wal-file', ...verify(150)],
    ],
    [
      'is damaged before a torn commit',
      withFaults(fault(0), fault(500, { ...incomplete, entry: null })),
      [...first, 'keep-wal-file', ...verify(150)],
    ],
    [
      'has an incomplete end in an earlier file',
      { files: [file({ expectedEnd: 900, faults: [fault(500, incomplete)] }), file()] },
      [...first, 'keep-wal-file', ...verify(150)],
    ],
    ['has an unreadable header', withFaults(fault(0, { entry: null })), [...both, ...verify(100)]],
    ['has a gap between files', { files: [file({ expectedEnd: 1000 }), file()] }, [...both, ...verify(100)]],
    ['is damaged, but has no valid marker', { ...withFaults(fault(0, { entry: null })), segments: [] }, []],
    [
      'has entries of a deleted last segment',
      { segments: [segment(1, { file: 'missing' })] },
      [...first, 'recreate-segment'],
    ],
    ['has entries of an expired segment', { segments: [segment(1, { file: 'missing', isLast: false })] }, []],
    ['has no entry of a deleted segment', { segments: [segment(1, { file: 'missing', journaledSize: 0 })] }, []],
    [
      'has an entry beyond the end of a segment',
      { segments: [segment(1, { holePosition: 0 })] },
      [...first, 'set-aside'],
    ],
    [
      'has an entry beyond the end of a sealed segment',
      { segments: [segment(1, { holePosition: 0, isLast: false })] },
      [...first, 'set-aside'],
    ],
    [
      'has only the end of a deleted segment',
      { segments: [segment(1, { file: 'missing', holePosition: 0 })] },
      [...first, 'recreate-segment', ...first, 'set-aside'],
    ],
    [
      'has entries of a segment that was set aside',
      { segments: [segment(1, { file: 'set-aside', holePosition: 0 })] },
      [],
    ],
    ['is stale, and the segments have its entries', { ...compared, isStale: true }, []],
    ['is stale and incomplete', { ...compared, isStale: true, ...withFaults(fault(0, incomplete)) }, []],
    ['is stale and damaged', { ...compared, isStale: true, ...withFaults(fault(0)) }, [...first, 'keep-wal-file']],
    ['is damaged where its entries were revoked', { ...compared, ...withFaults(fault(0)) }, []],
    [
      'has the only copy of an entry without a marker',
      { ...compared, files: [file({ unmatchedMarkerIds: [1] })] },
      [...first, 'keep-wal-file'],
    ],
  ])('%s', ([, changes, expected]) => {
    expect(decide({ ...wal, ...changes })).toEqual(expected)
  })

  it('tells a torn commit, a stale log and a lost marker apart in its messages', () => {
    const messages = (changes: Partial<WalEvidence>) =>
      decideRecovery({ ...wal, ...changes }).flatMap((action) =>
        action.type === 'log' ? `${action.message}: ${action.problem}` : [],
      )
    const unmatched = { ...compared, files: [file({ unmatchedMarkerIds: [1] })] }
    expect(messages({})).toEqual([])
    expect(messages(withFaults(fault(500, incomplete)))).toEqual([expect.stringContaining('was incomplete')])
    expect(messages(unmatched)).toEqual([expect.stringContaining('.wal-marker')])
    expect(messages({ ...unmatched, isStale: true })).toEqual([expect.stringContaining('predates')])
  })

  it.for([
    [null, []],
    [0, [...first, 'set-aside']],
  ] as const)('judges a replayed segment with a fault at %s', ([faultPosition, expected]) => {
    expect(decide({ kind: 'replay', partition: 't-1', path: 's1', faultPosition })).toEqual(expected)
  })
})

describe('a log', () => {
  /** Segments of ten offsets from 10 on. The active one has the offsets from 30 to 40. */
  const sealed = (baseOffset: number, changes: Partial<SealedSegmentEvidence> = {}): SealedSegmentEvidence => ({
    baseOffset,
    size: 100,
    nextBaseOffset: baseOffset + 10,
    endOffset: baseOffset + 10,
    fault: null,
    isGapIndexed: false,
    ...changes,
  })
  const lastBatch: LastBatchEvidence = { baseOffset: 39, expectedOffset: 39, epoch: 2, checkpointedEpoch: 2 }
  const active: ActiveSegmentEvidence = { baseOffset: 30, endOffset: 40, endPosition: 100, lastBatch, tail: null }
  const log: LogEvidence = {
    kind: 'log',
    partition: 't-0',
    dir: 't-0',
    cleanShutdown: false,
    isReplicated: true,
    isTiered: false,
    recoveryPoint: 35,
    highWatermark: 35,
    logStartOffset: 0,
    cleanedOffset: 0,
    hasCheckpoints: true,
    isTopicIdLost: false,
    hasEpochFile: true,
    firstEpochOffset: 10,
    inventory: [],
    orphanedOffsetIndexes: [],
    orphanedTimeIndexes: [],
    baseOffsets: [10, 20, 30],
    sealed: [sealed(10), sealed(20)],
    badBatch: null,
    active,
  }
  const listed = (baseOffset: number, changes = {}) => ({
    inventory: [{ baseOffset, size: 100, abortedChecksum: null, isRequired: true, ...changes }],
  })
  const shortFirst = (changes: Partial<SealedSegmentEvidence> = {}) => ({
    sealed: [sealed(10, { endOffset: 15, ...changes }), sealed(20)],
  })
  const withoutSecond = (changes: Partial<SealedSegmentEvidence> = {}) => ({
    baseOffsets: [10, 30],
    cleanedOffset: 30,
    sealed: [sealed(10, { nextBaseOffset: 30, ...changes })],
  })
  const withoutFirst = { baseOffsets: [20, 30], sealed: [sealed(20)] }
  const withoutEpochs = { hasEpochFile: false, firstEpochOffset: null }
  const empty = { baseOffsets: [], sealed: [], active: null, firstEpochOffset: null, highWatermark: 0 }
  const withLast = (changes: Partial<LastBatchEvidence>) => ({
    active: { ...active, lastBatch: { ...lastBatch, ...changes } },
  })
  const withTail = (changes: Partial<TailEvidence>) => {
    const clues = { hasZeroedSector: false, hasLaterBatch: false, hasAlteredHeader: false, hasAlteredLength: false }
    return { active: { ...active, tail: { fault: 'crc' as const, ...clues, ...changes } } }
  }
  const copy = { path: 'copy' }
  const intact = ['remove-orphaned-indexes']
  const torn = ['truncate-tail', ...intact]
  const corrupt = ['set-aside', 'take-offline']

  it.for<Case<LogEvidence>>([
    ['is intact', {}, intact],
    ['is intact after a clean shutdown', { cleanShutdown: true, active: { ...active, lastBatch: null } }, intact],
    [
      'ends exactly at its checkpoints',
      { recoveryPoint: 40, highWatermark: 40, logStartOffset: 40, cleanShutdown: true },
      intact,
    ],
    ['is new', { ...empty, recoveryPoint: null }, ['start-over', ...intact]],
    ['has lost all segments', { ...empty, recoveryPoint: 1 }, ['take-offline']],
    ['has lost its topic id', { isTopicIdLost: true }, ['take-offline']],
    ['has a bad batch', { badBatch: { baseOffset: 10, position: 0, fault: 'crc' }, active: null }, corrupt],
    ['ends before its recovery point', { recoveryPoint: 41 }, ['take-offline']],
    ['ends before its high watermark', { highWatermark: 45 }, ['suspected t-0 40..45', 'distrust t-0', ...intact]],
    ['ends before its start after a crash', { logStartOffset: 41 }, ['start-over', ...intact]],
    ['ends before its start after a clean shutdown', { logStartOffset: 41, cleanShutdown: true }, ['take-offline']],
    [
      'has an index after its last segment',
      { orphanedOffsetIndexes: [5, 40] },
      ['suspected t-0 40..?', 'distrust t-0', ...intact],
    ],
    ['has an index of an expired segment', { orphanedOffsetIndexes: [5] }, intact],

    ['lacks its first segment', withoutFirst, ['placeholder at 10', 'damaged before 20']],
    ['lacks its first segment, and a copy is in the object store', { ...withoutFirst, isTiered: true }, intact],
    ['lacks a segment before its checkpointed start', { ...withoutFirst, logStartOffset: 20 }, intact],
    ['lacks its first segment, but is the metadata log', { ...withoutFirst, hasCheckpoints: false }, intact],
    ['lacks the epochs that confirm its start', withoutEpochs, ['damaged']],
    ['lacks its epochs, but has no replica to copy', { ...withoutEpochs, isReplicated: false }, intact],
    ['lacks its epochs, but is tiered', { ...withoutEpochs, isTiered: true }, intact],
    ['lacks its epochs, but begins at its checkpointed start', { ...withoutEpochs, logStartOffset: 10 }, intact],

    ['has a gap', shortFirst(), ['damaged before 20, unless compacted', ...intact]],
    ['has a gap that compaction explains', { ...shortFirst(), cleanedOffset: 11 }, intact],
    [
      'has a gap that an index names',
      { ...shortFirst({ isGapIndexed: true }), cleanedOffset: 11 },
      ['damaged before 20'],
    ],
    [
      'has a segment that has shrunk',
      { ...shortFirst({ size: 99 }), ...listed(10), cleanedOffset: 11 },
      ['damaged before 20'],
    ],
    ['has a gap in a segment of the listed size', { ...shortFirst(), ...listed(10), cleanedOffset: 11 }, intact],
    [
      'has a gap, and lists a larger segment',
      { ...shortFirst({ size: 99 }), ...listed(20), cleanedOffset: 11 },
      intact,
    ],
    [
      'has a segment that has shrunk under another broker',
      { ...shortFirst({ size: 99 }), ...listed(10, { isRequired: false }), cleanedOffset: 11 },
      intact,
    ],
    ['has a gap too wide for one segment', shortFirst({ nextBaseOffset: 16 + MAX_LEADING_GAP }), intact],
    ['has a flushed segment with a bad end', shortFirst({ fault: 'cut' }), ['damaged']],
    [
      'has an unflushed segment with a bad end, which its scan judges',
      { ...shortFirst({ fault: 'cut' }), recoveryPoint: 19 },
      intact,
    ],

    ['lacks a listed segment', { ...withoutSecond(), ...listed(20) }, ['placeholder at 20', 'damaged before 30']],
    [
      'lacks a listed segment, and the end of the previous one',
      { ...withoutSecond({ endOffset: 15, isGapIndexed: true }), ...listed(20) },
      ['placeholder at 20', 'damaged before 30', 'damaged before 20'],
    ],
    [
      'lacks a listed segment before its others, and is tiered',
      { ...withoutFirst, ...listed(10), isTiered: true },
      ['placeholder at 10', 'damaged before 20'],
    ],
    [
      'lacks its first segment, and has a gap later',
      { ...withoutFirst, sealed: [sealed(20, { endOffset: 25 })] },
      ['placeholder at 10', 'damaged before 20', 'damaged before 30, unless compacted'],
    ],
    [
      'lacks a segment that another broker listed',
      { ...withoutSecond(), ...listed(20, { isRequired: false }) },
      intact,
    ],
    [
      'lacks a listed segment whose index remains',
      { ...withoutSecond(), ...listed(20), orphanedTimeIndexes: [20] },
      intact,
    ],
    [
      'has the records of a listed segment in the previous one',
      { ...withoutSecond({ endOffset: 21 }), ...listed(20) },
      intact,
    ],
    ['lacks a listed segment after a damaged one', { ...withoutSecond({ fault: 'crc' }), ...listed(20) }, ['damaged']],
    ['lacks a listed segment that has expired', listed(0), intact],
    ['lacks a listed segment that was truncated', listed(50), intact],

    ['has a last batch with another epoch', withLast({ epoch: 3 }), ['damaged']],
    ['has a last batch whose epoch was never checkpointed', withLast({ checkpointedEpoch: -1 }), intact],
    ['has a gap before its last batch', withLast({ expectedOffset: 38 }), ['damaged, unless compacted', ...intact]],
    ['has a gap before its committed last batch', { ...withLast({ expectedOffset: 38 }), highWatermark: 40 }, intact],
    ['would end at its recovery point without that gap', withLast({ expectedOffset: 34 }), corrupt],

    ['ends with a short header', withTail({ fault: 'short' }), torn],
    ['ends with an incomplete batch', withTail({ fault: 'cut' }), torn],
    ['ends with an unwritten sector', withTail({ hasZeroedSector: true }), torn],
    ['ends with an unwritten sector in a header', withTail({ hasZeroedSector: true, hasAlteredHeader: true }), torn],
    ['is torn, and has no recovery point', { ...withTail({ fault: 'cut' }), recoveryPoint: null }, torn],
    [
      'is torn after its recovery point and a clean shutdown',
      { ...withTail({ fault: 'cut' }), cleanShutdown: true },
      torn,
    ],
    [
      'is torn after a clean shutdown',
      { ...withTail({ fault: 'cut' }), cleanShutdown: true, recoveryPoint: null },
      corrupt,
    ],
    ['is torn before its recovery point', { ...withTail({ fault: 'cut' }), recoveryPoint: 41 }, corrupt],
    ['has a valid batch after wrong bytes', withTail({ hasLaterBatch: true }), corrupt],
    ['ends with an altered header', withTail({ fault: 'epoch', hasAlteredHeader: true }), corrupt],
    ['ends with a wrong checksum', withTail({}), ['copy-tail']],
    [
      'ends with an altered length',
      withTail({ fault: 'cut', hasAlteredLength: true, hasZeroedSector: true }),
      ['copy-tail'],
    ],
    ['has a hole', withTail({ hasZeroedSector: true, hasLaterBatch: true }), ['copy-tail']],
    [
      'has a copy of its doubtful end',
      withTail({ copy }),
      ['truncate-tail', 'suspected t-0 40..?', 'distrust t-0', ...intact],
    ],
    [
      'has a copy of its hole',
      withTail({ hasZeroedSector: true, hasLaterBatch: true, copy }),
      ['truncate-tail', 'suspected t-0 40..?', ...intact],
    ],
    ['has no space for that copy', withTail({ copy: 'no-space' }), corrupt],
    ['keeps no copies', withTail({ copy: 'disabled' }), torn],
  ])('%s', ([, changes, expected]) => {
    expect(decide({ ...log, ...changes })).toEqual(expected)
  })
})

describe('a missing log', () => {
  const missing: MissingLogEvidence = {
    kind: 'missing-log',
    partition: 't-0',
    dir: 't-0',
    hasCrashed: false,
    assignment: 'replicated',
    recoveryPoint: 9,
    highWatermark: 7,
    logStartOffset: 2,
    cleanedOffset: 0,
  }
  const empty = { recoveryPoint: 0, highWatermark: 0, logStartOffset: 0 }
  const sole = { assignment: 'sole-replica' } as const
  const stopped = { assignment: 'unknown' } as const

  it.for<Case<MissingLogEvidence>>([
    ['has other replicas', {}, ['suspected t-0 2..9']],
    ['has other replicas after a crash', { hasCrashed: true, highWatermark: 11 }, ['suspected t-0 2..11 11..?']],
    ['had only deleted records', { logStartOffset: 9 }, []],
    ['belongs to another broker', { assignment: 'none' }, []],
    ['was the only replica', sole, ['take-offline']],
    ['was the only replica, and empty', { ...sole, ...empty }, []],
    [
      'was the only replica, and empty a second before a crash',
      { ...sole, ...empty, hasCrashed: true },
      ['suspected t-0 0..?'],
    ],
    ['was still being created at a crash', { ...sole, ...empty, hasCrashed: true, recoveryPoint: null }, []],
    ['is found on a stopped node', stopped, ['suspected t-0 2..9, to salvage']],
    ['was empty on a stopped node', { ...stopped, ...empty }, []],
    [
      'was empty before a stopped node crashed',
      { ...stopped, ...empty, hasCrashed: true },
      ['suspected t-0 0..?, to salvage'],
    ],
  ])('%s', ([, changes, expected]) => {
    expect(decide({ ...missing, ...changes })).toEqual(expected)
  })

  const lost = ['suspected t-0 0..?']
  it.for<Case<UnlistedLogEvidence>>([
    ['may never have been created', {}, []],
    ['may have been in a new directory', { dirWithoutCheckpoints: '/logs' }, lost],
    ['is missing like the registration', { isRegistered: false }, lost],
    ['had a deleted topic in its place', { replacesStray: true }, lost],
    ['was about to replace a deleted topic at a crash', { replacesStray: true, hasCrashed: true }, []],
  ])('without a checkpoint %s', ([, changes, expected]) => {
    const evidence = { hasCrashed: false, dirWithoutCheckpoints: null, isRegistered: true, replacesStray: false }
    expect(decide({ kind: 'unlisted-log', partition: 't-0', ...evidence, ...changes })).toEqual(expected)
  })

  it.for<[string, Partial<AbsentReplicaEvidence>, boolean]>([
    ['was never created if no directory lists it', {}, false],
    ['is distrusted if it is listed', { isListed: true }, true],
    ['is distrusted after a clean stop', { hasCrashed: false }, true],
    ['is distrusted if a directory declares nothing', { listedEpochs: [7, -1] }, true],
    ['is distrusted if the declarations are outdated', { registeredEpoch: 8 }, true],
    ['is distrusted without a registration', { listedEpochs: [-1], registeredEpoch: null }, true],
    ['is distrusted if a directory is gone', { hasLostDirectory: true }, true],
    ['is distrusted if it was reported offline', { isReportedOffline: true }, true],
  ])('of one of several replicas %s', ([, changes, isDistrusted]) => {
    const epochs = { listedEpochs: [7, 7], registeredEpoch: 7 }
    const facts = { hasCrashed: true, isListed: false, hasLostDirectory: false, isReportedOffline: false }
    expect(decideRecovery({ kind: 'absent-replica', partition: 't-0', ...epochs, ...facts, ...changes })).toEqual(
      isDistrusted ? [{ type: 'distrust', partitions: ['t-0'] }] : [],
    )
  })
})

describe('a replica', () => {
  const partition = 't-0'
  const salvage = { logStartOffset: 0, endOffset: 9, cleanedOffset: 0, segments: [0] }
  const damage = { kind: 'assessment', partition, problem: 'damaged', ranges: [{ from: 1, to: 2 }], salvage } as const
  const election = { kind: 'unclean-election', partition, leaderEpoch: 3, epochStartOffset: 0, endOffset: 0 } as const
  const truncation = {
    kind: 'divergence',
    partition,
    from: 4,
    to: 6,
    wereCommitted: true,
    isMirror: false,
    copies: [],
  } as const

  it.for<[string, Evidence, string[]]>([
    ['lacks the target of its move', { kind: 'missing-move-target', partition }, ['suspected t-0', 'distrust t-0']],
    ['has a new directory', { kind: 'replaced-directory', partition }, ['suspected t-0 0..?']],
    [
      'has a restored directory',
      { kind: 'restored-directory', partition, dir: '/logs', endOffset: 5, isOnlyEligible: false },
      ['suspected t-0 5..?', 'distrust t-0'],
    ],
    [
      'is the only eligible one, and has a restored directory',
      { kind: 'restored-directory', partition, dir: '/logs', endOffset: 5, isOnlyEligible: true },
      ['reported t-0 5..?', 'distrust t-0'],
    ],
    ['is damaged', { ...damage, isBeyondRepair: false }, ['suspected t-0 1..2, to salvage']],
    ['is damaged beyond repair', { ...damage, isBeyondRepair: true }, ['reported t-0 1..2, to salvage']],
    ['leads in place of absent replicas', { ...election, predecessors: 'absent' }, ['reported t-0 0..?']],
    ['leads in place of a lost log', { ...election, predecessors: 'lost-log', endOffset: 1 }, ['reported t-0 0..?']],
    ['leads an empty partition in place of a lost log', { ...election, predecessors: 'lost-log' }, []],
    ['truncates committed records', truncation, ['reported t-0 4..6']],
    ['truncates uncommitted records', { ...truncation, wereCommitted: false }, []],
    ['truncates like the source of its mirror', { ...truncation, isMirror: true }, []],
  ])('%s', ([, evidence, expected]) => {
    expect(decide(evidence)).toEqual(expected)
  })

  it.for([
    ['absent', 'no in-sync replica was available'],
    ['lost-log', 'the last in-sync replica lost its log'],
  ] as const)('names the cause of an unclean election: %s', ([predecessors, cause]) => {
    const reason = `${cause}, and this one took over in leader epoch 3`
    expect(decideRecovery({ ...election, predecessors, endOffset: 1 })).toMatchObject([{ loss: { reason } }])
  })
})
