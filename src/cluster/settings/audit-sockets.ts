import { auditSockets, ENABLED_SOCKETS, type EngineClient, engineCapabilities } from '../../engine/index.js';
import type { ClusterSpec } from '../spec/cluster-spec.js';
import type { Setting } from './setting.js';

/** The stack's further audit devices on engines that enable them through the API; the others have them in their file. */
export function auditSocketSetting({ engine: release, engine_options: options }: ClusterSpec): Setting {
  const wanted = engineCapabilities(release).auditByApi ? auditSockets(options, true) : {};
  const compare = async (engine: EngineClient) => {
    const paths = Object.keys(await engine.audit.list()).map((path) => path.slice(0, -1));
    return {
      missing: Object.entries(wanted).filter(([path]) => !paths.includes(path)),
      unwanted: paths.filter((path) => path.startsWith(ENABLED_SOCKETS) && !(path in wanted)),
    };
  };
  return {
    what: 'audit device',
    differs: async (engine) => {
      const { missing, unwanted } = await compare(engine);
      const reported = [
        ...missing.map(([path]) => `${path} is missing`),
        ...unwanted.map((path) => `${path} is not in the stack`),
      ];
      return reported.join(', ') || null;
    },
    mend: async (engine) => {
      const { missing, unwanted } = await compare(engine);
      for (const [path, device] of missing) await engine.audit.enable(path, { type: 'socket', options: device });
      for (const path of unwanted) await engine.audit.disable(path);
    },
  };
}
