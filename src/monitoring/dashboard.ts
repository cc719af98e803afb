import { HISTORY, type Panel, PRESENT } from './panels.js';

/** Columns of a Grafana dashboard. */
const WIDTH = 24;
const PRESENT_HEIGHT = 4;
const HISTORY_HEIGHT = 8;
const DATA_SOURCE = { type: 'prometheus', uid: '${datasource}' };

/** A Grafana dashboard for all environments, which shows this one first. Its data source is a variable. */
export function dashboard(environment: string): string {
  const present = PRESENT.map((panel, index) => ({
    ...common(panel),
    type: 'stat',
    gridPos: locationOf(index, PRESENT.length, 0, PRESENT_HEIGHT),
    options: {
      colorMode: 'none',
      textMode: panel.byName ? 'name' : 'auto',
      reduceOptions: { calcs: ['lastNotNull'], fields: '', values: false },
    },
  }));
  const history = HISTORY.map((panel, index) => ({
    ...common(panel),
    type: panel.states ? 'state-timeline' : 'timeseries',
    gridPos: locationOf(index, 2, PRESENT_HEIGHT, HISTORY_HEIGHT),
    options: panel.states ? { showValue: 'auto', mergeValues: true } : { tooltip: { mode: 'multi', sort: 'desc' } },
  }));
  const model = {
    uid: 'quorate',
    title: 'Quorate',
    description: 'Clusters of Vault and OpenBao: quorum, leader, snapshots, certificates',
    tags: ['quorate', 'vault', 'openbao'],
    schemaVersion: 38,
    editable: true,
    graphTooltip: 1,
    refresh: '30s',
    time: { from: 'now-6h', to: 'now' },
    templating: { list: variables(environment) },
    panels: [...present, ...history].map((panel, index) => ({ id: index + 1, ...panel })),
  };
  return `${JSON.stringify(model, null, 2)}\n`;
}

function variables(environment: string) {
  const query = 'label_values(quorate_engine_up, environment)';
  return [
    { name: 'datasource', label: 'Data source', type: 'datasource', query: 'prometheus' },
    {
      name: 'environment',
      label: 'Environment',
      type: 'query',
      datasource: DATA_SOURCE,
      definition: query,
      query: { query, refId: 'environments' },
      current: { text: environment, value: environment },
      // When the time range changes.
      refresh: 2,
      sort: 1,
    },
  ];
}

function common({ title, description, series, unit, states, fromZero = true }: Panel) {
  const texts = states && Object.fromEntries(states.map((state, value) => [value, { ...state, index: value }]));
  const defaults = {
    ...(unit && { unit }),
    ...(fromZero && { min: 0 }),
    ...(texts && { mappings: [{ type: 'value', options: texts }] }),
  };
  return {
    title,
    description,
    datasource: DATA_SOURCE,
    targets: Object.entries(series).map(([legendFormat, expr], index) => ({
      refId: String.fromCharCode('A'.charCodeAt(0) + index),
      datasource: DATA_SOURCE,
      expr,
      legendFormat,
    })),
    fieldConfig: { defaults, overrides: [] },
  };
}

/** Fills rows from the left. */
function locationOf(index: number, columns: number, top: number, h: number) {
  const w = WIDTH / columns;
  return { x: (index % columns) * w, y: top + Math.floor(index / columns) * h, w, h };
}
