/** @file Builders for the dashboard's panels, typed with Grafana's schema. */
import type * as Grafana from '@grafana/schema';
import type * as Stat from '@grafana/schema/dist/esm/raw/composable/stat/panelcfg/x/StatPanelCfg_types.gen';
import type * as TimeSeries from '@grafana/schema/dist/esm/raw/composable/timeseries/panelcfg/x/TimeSeriesPanelCfg_types.gen';

/** The JSON form of a type: enum members become their string values. */
export type Json<T> = T extends string ? `${T}` : T extends object ? { readonly [K in keyof T]: Json<T[K]> } : T;

export type Panel = Json<Grafana.Panel>;
export type Query = readonly [expr: string, legend: string];

export const DATASOURCE: Grafana.DataSourceRef = { type: 'prometheus', uid: '${datasource}' };

/** Builds a panel's queries. Grafana's schema does not cover `expr`, so the tests check it with promtool. */
function targets(
  queries: readonly Query[],
  more: { readonly instant?: true } = {},
): readonly Record<string, unknown>[] {
  return queries.map(([expr, legendFormat], i) => {
    const query: Grafana.DataQuery = { refId: String.fromCharCode(65 + i), datasource: DATASOURCE };
    return { ...query, expr, legendFormat, ...more };
  });
}

interface PanelStyle {
  readonly description?: string;
  readonly unit?: string;
}

interface StatStyle extends PanelStyle {
  /** Set to `name` to show the legend instead of the value. */
  readonly text?: 'name';
  /** Color thresholds in ascending order. The first has the value null. */
  readonly steps?: readonly Grafana.Threshold[];
  /** Text to show instead of "No data" when missing data is normal. */
  readonly without?: string;
}

/** A panel that shows the current value. */
export function stat(title: string, query: Query, look: StatStyle = {}): Panel {
  const { description = '', unit = 'none', text = 'auto', steps = [{ color: 'text', value: null }], without } = look;
  const options = {
    reduceOptions: { calcs: ['lastNotNull'], fields: '', values: false },
    colorMode: 'value',
    graphMode: 'none',
    textMode: text,
    justifyMode: 'auto',
    orientation: 'auto',
    wideLayout: true,
    showPercentChange: false,
    percentChangeColorMode: 'standard',
  } satisfies Json<Stat.Options>;
  const defaults: Json<Grafana.FieldConfig> = {
    unit,
    thresholds: { mode: 'absolute', steps },
    ...(without === undefined ? {} : { noValue: without }),
  };
  const asked = targets([query], { instant: true });
  return {
    type: 'stat',
    title,
    description,
    datasource: DATASOURCE,
    targets: asked,
    options,
    fieldConfig: { defaults, overrides: [] },
  };
}

/** A time series panel. */
export function series(
  title: string,
  queries: readonly Query[],
  { description = '', unit = 'short' }: PanelStyle = {},
): Panel {
  const options = {
    legend: { displayMode: 'list', placement: 'bottom', showLegend: true, calcs: [] },
    tooltip: { mode: 'multi', sort: 'desc' },
  } satisfies Json<TimeSeries.Options>;
  const custom = {
    lineWidth: 1,
    fillOpacity: 8,
    showPoints: 'never',
    spanNulls: false,
  } satisfies Json<TimeSeries.FieldConfig>;
  return {
    type: 'timeseries',
    title,
    description,
    datasource: DATASOURCE,
    targets: targets(queries),
    options,
    fieldConfig: { defaults: { unit, min: 0, custom }, overrides: [] },
  };
}

/** A row heading, or a row of equally wide panels. */
export type Line = string | { readonly height: number; readonly panels: readonly Panel[] };

const WIDTH = 24;

/** Positions the panels from top to bottom and assigns their IDs. */
export function layOut(lines: readonly Line[]): readonly (Panel | Json<Grafana.RowPanel>)[] {
  const placed: (Panel | Json<Grafana.RowPanel>)[] = [];
  let y = 0;
  for (const line of lines) {
    if (typeof line === 'string') {
      const gridPos = { h: 1, w: WIDTH, x: 0, y: y++ };
      placed.push({
        id: placed.length + 1,
        type: 'row',
        title: line,
        collapsed: false,
        gridPos,
        panels: [],
      } satisfies Json<Grafana.RowPanel>);
      continue;
    }
    const w = Math.floor(WIDTH / line.panels.length);
    for (const [i, panel] of line.panels.entries())
      placed.push({ id: placed.length + 1, ...panel, gridPos: { h: line.height, w, x: i * w, y } });
    y += line.height;
  }
  return placed;
}
