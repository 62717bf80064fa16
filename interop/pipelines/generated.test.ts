// A short selection of generated pipelines. campaign.test.ts covers every target.
import { definePipelineTests } from './suite.ts'

definePipelineTests({ rounds: 1, tables: 4, targets: ['postgres', 'sql'] })
