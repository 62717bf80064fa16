// Preloaded into a broker by `--profile`. SIGUSR2 starts a CPU profile of the event loop, and the next one writes it
// beside the broker's properties file. Unlike `--cpu-prof`, this excludes the warm-up. It opens no debugger port.
import { renameSync, writeFileSync } from 'node:fs'
import { Session } from 'node:inspector'

const file = `${process.argv.at(-1)}.cpuprofile`
let session = null

process.on('SIGUSR2', () => {
  if (session === null) {
    session = new Session()
    session.connect()
    session.post('Profiler.enable')
    session.post('Profiler.start')
    return
  }
  session.post('Profiler.stop', (error, result) => {
    if (error) throw error
    writeFileSync(`${file}.tmp`, JSON.stringify(result.profile))
    renameSync(`${file}.tmp`, file)
  })
  session.disconnect()
  session = null
})
