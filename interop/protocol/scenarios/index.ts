// Every scenario, in the order of the matrix.
import { outOfRange, positions } from './consume.ts'
import { crash, requestTimeout, restart } from './failures.ts'
import { flights } from './flights.ts'
import { consumerGroupOfThree, groupAdmin, groupOfThree, mixedGroupOfThree } from './groups.ts'
import { printed } from './printed.ts'
import { codecs, idempotent, large, records, tooLarge } from './produce.ts'
import { badBatches, fencedEpoch, sequences } from './raw.ts'
import type { Scenario } from './scenario.ts'
import { kafkajsService, nestjsService } from './services.ts'
import { metadata, topics } from './topics.ts'
import { hangingTransaction } from './transaction-tool.ts'
import { fencedProducer, transactionalOffsets, transactionCrash, transactions } from './transactions.ts'

export const scenarios: readonly Scenario[] = [
  topics,
  metadata,
  codecs,
  records,
  idempotent,
  large,
  tooLarge,
  positions,
  outOfRange,
  groupAdmin,
  groupOfThree,
  consumerGroupOfThree,
  mixedGroupOfThree,
  transactions,
  transactionalOffsets,
  fencedProducer,
  kafkajsService,
  nestjsService,
  badBatches,
  sequences,
  printed,
  hangingTransaction,
  flights,
  requestTimeout,
  restart,
  crash,
  transactionCrash,
  fencedEpoch,
]
