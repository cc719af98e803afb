import { existsSync, readFileSync } from 'node:fs';
import { LocalBackend, TerraformOutput, TerraformStack } from 'cdktf';
import type { Construct } from 'constructs';
import { Engine, HaCluster, Platform, Seal, Snapshots } from 'quorate';

/**
 * A laboratory on this computer: three nodes behind a balancer. Nodes of OpenBao unseal with a key of their own, those of
 * Vault by a transit server.
 *
 * `QUORATE_LAB_NODES` (1, 3, 5, 7), `QUORATE_LAB_ENGINE` (`vault@1.21.4`), `QUORATE_LAB_SEAL` (`static`, `peers`, `transit`, `shamir`, `shamir-after-transit`),
 * `QUORATE_LAB_STANDBY_OF` (an environment),
 * `QUORATE_LAB_SNAPSHOTS` (`1h`) and `QUORATE_LAB_MACHINES` (`process`, `nspawn`) change it.
 */
export class LabStack extends TerraformStack {
  constructor(scope: Construct, id: string, environment: NodeJS.ProcessEnv = process.env) {
    super(scope, id);
    // Relative, so that a plan can be applied from another checkout and the environment's directory can be copied.
    new LocalBackend(this, { path: `../../../.quorate/${id}/terraform.tfstate` });
    const deployed = deployedLab(id);
    const engine = Engine.parse(environment['QUORATE_LAB_ENGINE'] || deployed?.engine || 'openbao@2.7.2');
    const seal = engine.release.name === 'openbao' ? 'static' : 'transit';
    const cluster = new HaCluster(this, 'vault', {
      engine,
      platform: Platform.local({ machines: machinesOf(environment['QUORATE_LAB_MACHINES'] || 'process') }),
      nodes: Number(environment['QUORATE_LAB_NODES'] || 3),
      seal: sealOf(environment['QUORATE_LAB_SEAL'] || deployed?.seal || seal),
      ...(environment['QUORATE_LAB_SNAPSHOTS'] && { snapshots: Snapshots.every(environment['QUORATE_LAB_SNAPSHOTS']) }),
      ...(environment['QUORATE_LAB_STANDBY_OF'] && { standbyOf: environment['QUORATE_LAB_STANDBY_OF'] }),
      deletionProtection: false,
    });
    new TerraformOutput(this, 'address', { value: cluster.url });
    new TerraformOutput(this, 'cluster_id', { value: cluster.cluster.clusterId });
  }
}

/** A lab keeps the engine and the seal that it was bootstrapped with, whatever the defaults are by then. */
function deployedLab(id: string): { readonly engine: string; readonly seal: string } | undefined {
  const spec = `.quorate/${id}/cluster/spec`;
  if (!existsSync(spec)) return undefined;
  const { engine, seal, former_seal: former } = JSON.parse(readFileSync(spec, 'utf8'));
  return { engine: `${engine.name}@${engine.version}`, seal: former ? `${seal.type}-after-${former.type}` : seal.type };
}

function machinesOf(name: string): 'process' | 'nspawn' {
  if (name === 'process' || name === 'nspawn') return name;
  throw new Error(`QUORATE_LAB_MACHINES is process or nspawn, received "${name}"`);
}

function sealOf(name: string): Seal {
  if (name === 'static') return Seal.static();
  if (name === 'peers') return Seal.peers();
  if (name === 'transit') return Seal.transit();
  if (name === 'shamir') return Seal.shamir();
  if (name === 'shamir-after-transit') return Seal.shamir().after(Seal.transit());
  throw new Error(`QUORATE_LAB_SEAL is static, peers, transit, shamir or shamir-after-transit, received "${name}"`);
}
