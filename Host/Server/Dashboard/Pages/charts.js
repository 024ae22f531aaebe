// The Charts page: the last hour of metrics sampled by the server.

import { ask } from './api.js';
import { fill, h } from './dom.js';
import { chart } from './chart.js';
import { count, size } from './format.js';
import { keepFilled } from './refresh.js';

const kinds = [['range', 'reads'], ['put', 'puts'], ['delete', 'deletes'], ['txn', 'transactions'], ['lease', 'leases granted']];
const hour = 3_600_000;

export default async function render(content, where, signal) {
  const members = new Map();
  let [columns, since, chosen] = [[], 0, ''];
  const pick = h('select', { 'aria-label': 'Member', on: { change: choose } });
  content.append(h('h1', { tabindex: -1 }, 'The last hour'),
    h('div.buttons', null, h('label', null, 'Request rate and latency for ', pick)));
  await keepFilled(content, signal, async () => {
    // The overview gives the sampler its members and keeps it running, also after a restart of the server.
    await ask('cluster', {}, signal);
    take(await ask('charts', { since: String(since) }, signal));
    return [h('p.note', { role: 'status' }, remarks()), h('div.charts', null, charts())];
  }, { pause: 10_000 });

  function choose() {
    chosen = pick.value;
    content.querySelector('.charts')?.replaceChildren(...charts());
  }

  function take(answer) {
    columns = answer.columns;
    for (const { ID, name, fault, samples } of answer.members) {
      const kept = [...members.get(ID)?.samples ?? [], ...samples].filter(([at]) => at > Date.now() - hour);
      members.set(ID, { name: name || ID, fault, samples: kept });
      since = Math.max(since, samples.at(-1)?.[0] ?? 0);
    }
    for (const id of [...members.keys()].filter(known => !answer.members.some(({ ID }) => ID === known))) {
      members.delete(id);
    }
    fill(pick, h('option', { value: '' }, 'all members'), [...members].map(([id, { name }]) => h('option', { value: id }, name)));
    pick.value = members.has(chosen) ? chosen : '';
  }

  function sorted() {
    return [...members.values()].sort((a, b) => a.name.localeCompare(b.name, 'en', { numeric: true }));
  }

  function remarks() {
    const first = Math.min(...sorted().flatMap(({ samples }) => samples.slice(0, 1).map(([at]) => at)));
    return [
      sorted().filter(({ fault }) => fault).map(({ name, fault }) => `No metrics from ${name}: ${fault}. `),
      Date.now() - first < hour - 60_000
        && 'Sampling started when the dashboard was first opened, so less than an hour is available.',
    ];
  }

  function charts() {
    const all = sorted();
    const some = members.has(chosen) ? [members.get(chosen)] : all;
    const perMember = read => all.map(({ name: member, samples }) => ({ name: member, points: read(samples) }));
    return [
      chart('Requests per second', kinds.map(([column, name]) => ({ name, points: sum(some.map(({ samples }) => rate(samples, column))) })), value => `${tidy(value)}/s`),
      chart('Mean request latency', kinds.map(([column, name]) => ({ name, points: sum(some.map(({ samples }) => mean(samples, column)), true) })), milliseconds,
        'No requests measured. etcd before 3.6 reports latency only with --metrics=extensive.'),
      chart('Mean WAL fsync latency', perMember(samples => ratio(samples, 'fsyncSeconds', 'fsyncs')), milliseconds, 'Nothing was written.'),
      chart('WAL fsyncs per second', perMember(samples => rate(samples, 'fsyncs')), value => `${tidy(value)}/s`),
      chart('Database size', perMember(samples => level(samples, 'size')), size),
      chart('Database size in use', perMember(samples => level(samples, 'inUse')), size),
      chart('Watchers', perMember(samples => level(samples, 'watchers')), count),
      chart('Leader changes', perMember(samples => since0(level(samples, 'leaderChanges'))), count),
    ];
  }

  function level(samples, column) {
    const at = columns.indexOf(column) + 1;
    return samples.filter(sample => sample[at] !== null).map(sample => [sample[0], sample[at]]);
  }

  // Counter increments between samples, clamped at zero because a restart resets the counter.
  function steps(samples, column) {
    const points = level(samples, column);
    return points.slice(1).map(([at, value], i) => [at, Math.max(0, value - points[i][1]), (at - points[i][0]) / 1000]);
  }

  function rate(samples, column) {
    return steps(samples, column).map(([at, grown, seconds]) => [at, grown / seconds]);
  }

  function ratio(samples, top, bottom) {
    const counts = steps(samples, bottom);
    return steps(samples, top).map(([at, grown], i) => [at, counts[i]?.[1] ? grown / counts[i][1] : null]).filter(([, value]) => value !== null);
  }

  function mean(samples, kind) {
    const byCall = ratio(samples, `${kind}Seconds`, `${kind}Timed`);
    return byCall.length ? byCall : ratio(samples, `${kind}Seconds2`, `${kind}Timed2`);
  }
}

const since0 = points => points.map(([at, value]) => [at, value - points[0][1]]);

/** Sums or averages the members' samples in each ten-second bucket. */
function sum(lists, isMean = false) {
  const slots = new Map();
  for (const [at, value] of lists.flat()) {
    const slot = Math.round(at / 10_000) * 10_000;
    slots.set(slot, [...slots.get(slot) ?? [], value]);
  }
  return [...slots].sort(([a], [b]) => a - b).map(([at, values]) => [at, values.reduce((all, value) => all + value, 0) / (isMean ? values.length : 1)]);
}

const tidy = value => value >= 100 ? count(Math.round(value)) : String(Number(value.toPrecision(2)));

const milliseconds = seconds => `${tidy(seconds * 1000)} ms`;
