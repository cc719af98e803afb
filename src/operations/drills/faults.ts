import type { ClusterSpec } from '../../cluster/index.js';
import type { Environment } from '../../environment/index.js';
import type { Faults } from '../../platforms/index.js';
import { reportCanary } from '../../rollout-report/index.js';
import { WriteMeasurement } from '../measure/write-measurement.js';
import type { DrillTools, Writes } from './drill.js';

/** The faults that drills cause in this environment, and the writes that they measure. */
export function drillTools(environment: Environment, spec: ClusterSpec, signal: AbortSignal): DrillTools {
  const measurement = WriteMeasurement.of(environment, spec, signal);
  return { faults: faultsOf(environment), writes: measurement && writesOf(measurement) };
}

function faultsOf(environment: Environment): Faults {
  const here = async () => (await environment.platformClient()).faults;
  return {
    cutPower: async (id) => (await here()).cutPower(id),
    reboot: async (id) => (await here()).reboot(id),
    start: async (id) => (await here()).start(id),
    cutOff: async (zone) => (await here()).cutOff(zone),
    reconnect: async (zone) => (await here()).reconnect(zone),
  };
}

function writesOf(measurement: WriteMeasurement): Writes {
  return {
    start: () => void measurement.start(),
    stop: async () => {
      const { writes, failed, lost, gap, problem } = reportCanary(await measurement.stop());
      return { writes, failed, lost, gap_ms: gap && Math.round(gap.ms), problem };
    },
  };
}
