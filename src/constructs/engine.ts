import { ownLocation, type SourceLocation } from '../lib/index.js';
import type { EngineOptionsProps } from './engine-options.js';

/** An engine binary that you provide. */
export interface EngineFileProps {
  readonly name: 'vault' | 'openbao';
  /** Version of the binary, for example `1.21.4`. It decides which features Quorate uses. */
  readonly version: string;
  /** Path of the binary, relative to the project. */
  readonly path: string;
  /**
   * SHA-256 of the binary, 64 lower-case hex digits. A file with another checksum is rejected before anything changes.
   */
  readonly sha256: string;
}

/** Stack traces of the calls that created the engines. */
const TRACES = new WeakMap<Engine, { readonly stack?: string }>();

/** Remembers who called this factory, so that `quorate upgrade` finds the version in the project's source. */
function traced(engine: Engine, factory: (...args: never[]) => Engine): Engine {
  const trace = {};
  Error.captureStackTrace(trace, factory);
  TRACES.set(engine, trace);
  return engine;
}

/**
 * The line of the project that created an engine.
 * @internal
 */
export const locationOf = (engine: Engine): SourceLocation | null => ownLocation(TRACES.get(engine)?.stack ?? '');

/**
 * The engine that a cluster runs: Vault or OpenBao, its version, and its options. The version may be any that the
 * vendor has released: the first `quorate deploy` records its signed checksums in `quorate.lock.json`.
 *
 * @example
 * Engine.vault('1.21.4');
 * Engine.openbao('2.7.2', { logFormat: 'json', maxLeaseTtl: '7d' });
 * Engine.parse('vault@1.19.0');
 */
export class Engine {
  /** HashiCorp Vault, Community Edition. */
  static vault(version: string, options?: EngineOptionsProps): Engine {
    return traced(new Engine('vault', version, options), Engine.vault);
  }

  /** OpenBao. */
  static openbao(version: string, options?: EngineOptionsProps): Engine {
    return traced(new Engine('openbao', version, options), Engine.openbao);
  }

  /** A binary that you provide. It is accepted because you state its checksum. */
  static file(props: EngineFileProps, options?: EngineOptionsProps): Engine {
    if (!/^[0-9a-f]{64}$/.test(props.sha256)) {
      throw new Error(
        `An engine's sha256 has 64 lower-case hex digits, received "${props.sha256}". \`sha256sum ${props.path}\` prints it.`,
      );
    }
    const file = { path: props.path, sha256: props.sha256 };
    return traced(new Engine(props.name, props.version, options, file), Engine.file);
  }

  /**
   * Parses `name@version`, the form that environment variables and commands use.
   *
   * @throws Error when the text has another form or names an unknown engine.
   */
  static parse(text: string, options?: EngineOptionsProps): Engine {
    const [name, version, ...rest] = text.split('@');
    if ((name === 'vault' || name === 'openbao') && version && rest.length === 0)
      return traced(new Engine(name, version, options), Engine.parse);
    throw new Error(`An engine is written name@version, expected vault@1.21.4 or openbao@2.5.5, received "${text}"`);
  }

  private constructor(
    readonly name: 'vault' | 'openbao',
    readonly version: string,
    readonly options: EngineOptionsProps = {},
    /** The binary given to `Engine.file`; undefined for a release. */
    readonly file?: { readonly path: string; readonly sha256: string },
  ) {
    if (!/^\d+\.\d+\.\d+$/.test(version)) {
      throw new Error(`An engine version has three numbers, expected for example 1.21.4, received "${version}"`);
    }
  }

  get release(): { readonly name: 'vault' | 'openbao'; readonly version: string } {
    return { name: this.name, version: this.version };
  }
}
