import { describe } from 'vitest'
import { testScripts } from './script-folder.test-support.ts'
import { runTransactionScript } from './test-support/transaction-script.ts'
import { TransactionWorld } from './transaction-world.test-support.ts'

describe('scripts of transactions', () => {
  testScripts('transactions', async (text) => await runTransactionScript(text, await TransactionWorld.start()))
})
