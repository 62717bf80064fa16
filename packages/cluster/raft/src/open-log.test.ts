import { replaceWhole } from '@ottla/base'
import {
  BatchBuilder,
  ControlRecordType,
  createKRaftVersionRecord,
  encodeMessage,
  KRaftVersionRecordType,
} from '@ottla/protocol'
import { expect, it } from 'vitest'
import { snapshotFooterBatch, snapshotHeaderBatch } from './control-batches.ts'
import { CLUSTER_ID, DIR, ENDPOINTS, format, machine } from './machine.test-support.ts'
import { checkStart } from './quorum/start-check.ts'
import { StoredLog } from './stored-log.ts'

/** Checks the startup of a joining controller whose snapshot has kraft.version 1, but no voters. */
async function startWithoutVoters(snapshotName: string): Promise<void> {
  const host = machine()
  const { clock, world } = host
  const directoryId = await format(host)
  const position = (baseOffset: number) => ({ baseOffset, leaderEpoch: 0, timestampMs: 0 })
  const version = new BatchBuilder({ baseOffset: 1, leaderEpoch: 0, control: true })
  const record = encodeMessage(KRaftVersionRecordType, createKRaftVersionRecord({ kRaftVersion: 1 }), 0)
  version.appendControl(0, ControlRecordType.KRAFT_VERSION, record)
  const batches = [snapshotHeaderBatch(position(0), 0, null), version.build(), snapshotFooterBatch(position(2))]
  await clock.drive(
    replaceWhole(world.disk, `${DIR}/__cluster_metadata-0/${snapshotName}.checkpoint`, Buffer.concat(batches)),
  )
  checkStart(await clock.drive(StoredLog.open({ world, metadataLogDir: DIR })), {
    nodeId: 1,
    directoryId,
    clusterId: CLUSTER_ID,
    isController: true,
    autoJoin: false,
    endpoints: ENDPOINTS,
    listenerName: 'CONTROLLER',
    staticVoters: [],
    bootstrapServers: [{ host: 'other', port: 9093 }],
  })
}

it('accepts the bootstrap snapshot that Kafka 4.4 writes with --no-initial-controllers', async () => {
  await expect(startWithoutVoters('00000000000000000000-0000000000')).resolves.toBeUndefined()
})

it('rejects any later snapshot of a dynamic quorum without voters', async () => {
  await expect(startWithoutVoters('00000000000000000010-0000000001')).rejects.toThrow('the voters are missing')
})
