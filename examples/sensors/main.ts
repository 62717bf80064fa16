// Sends temperatures, watches them, and shows the averages on a page. Ends with ctrl-c.
import { runExample } from '../live-page/run.ts'
import { averages, temperatures, watchTemperatures } from './sensors.ts'

const machines = ['Boiler', 'Oven', 'Press', 'Pump']

await runExample({
  applicationId: 'temperature-alerts',
  topology: watchTemperatures(),
  input: temperatures.name,
  page: { title: 'Temperatures', topic: averages.name, rowFile: new URL('row.ts', import.meta.url) },
  everyMs: 100,
  send: (producer) => {
    const machine = Math.floor(machines.length * Math.random())
    // Each machine gets hotter and colder within a minute or two.
    const wave = Math.sin(Date.now() / (10_000 + 3_000 * machine))
    return producer.send(temperatures, { key: machines[machine]!, value: 65 + 25 * wave + 4 * Math.random() })
  },
})
