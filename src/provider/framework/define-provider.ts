import { isDeepStrictEqual } from 'node:util';
import { type Attributes, type ConfigOf, resourceSchema } from '../../schema/resources/index.js';
import type { CallContext, Diagnostic, ProviderService } from '../protocol/index.js';
import { failureDiagnostic } from './failure.js';
import type { Resource } from './handlers.js';
import { ObjectSchema } from './object-schema.js';
import { terraformSchema } from './terraform-schema.js';

export interface ProviderDefinition<A extends Attributes, TContext> {
  /** Local name, for example `quorate`. */
  readonly name: string;
  /** Attributes of the provider block. */
  readonly attributes: A;
  /** Creates the context that handlers share; called once, before anything is read or changed. */
  configure(config: ConfigOf<A>): Promise<TContext>;
  readonly resources: readonly Resource<TContext>[];
  /**
   * Receives the result of every call about a resource, before Terraform does.
   *
   * @param what for example `planning quorate_cluster`
   * @param refusal the errors with their fixes; null when there are none
   */
  heard?(context: TContext, what: string, refusal: string | null): void;
}

/** Assembles a provider for `serveProvider`. */
export function defineProvider<A extends Attributes, TContext>(
  definition: ProviderDefinition<A, TContext>,
): ProviderService {
  const { shapes } = resourceSchema(definition.name, '', definition.attributes);
  const schema = new ObjectSchema(definition.name, definition.attributes, shapes);
  const resources = new Map(definition.resources.map((resource) => [resource.type, resource]));
  let configured: { readonly context: TContext } | undefined;

  const find = (type: string): Resource<TContext> => {
    const resource = resources.get(type);
    if (!resource) throw new Error(`${type} is not a resource of this provider: expected ${[...resources.keys()]}`);
    return resource;
  };
  const contextOf = (): TContext => {
    if (!configured) throw new Error('the provider was asked to work before it was configured');
    return configured.context;
  };

  const report = async <R extends Reported>(call: CallContext, what: string, work: Promise<R>): Promise<R> => {
    const response = await work;
    const refusal = refusalIn(response.diagnostics);
    // Terraform prints errors only right before it ends, when cdktf may have stopped reading: show this one now.
    if (refusal !== null) call.refuse(refusal);
    if (configured) definition.heard?.(configured.context, what, refusal);
    return response;
  };

  return {
    GetProviderSchema: async () => ({
      provider: terraformSchema(definition.attributes, shapes),
      resource_schemas: Object.fromEntries([...resources].map(([type, resource]) => [type, resource.schema])),
      server_capabilities: { plan_destroy: true, get_provider_schema_optional: true },
      diagnostics: [],
    }),
    ValidateProviderConfig: async ({ config }) => ({ diagnostics: schema.configIssues(schema.decode(config) ?? {}) }),
    ConfigureProvider: async ({ config }, call) =>
      diagnosed(call, async () => {
        const context = await definition.configure(schema.config(schema.decode(config) ?? {}));
        configured = { context };
      }),
    ValidateResourceConfig: (request, call) =>
      report(call, `validating ${request.type_name}`, find(request.type_name).validate(request, call, undefined)),
    UpgradeResourceState: (request, call) => find(request.type_name).upgrade(request, call, undefined),
    ReadResource: async (request, call) =>
      report(call, `reading ${request.type_name}`, find(request.type_name).read(request, call, contextOf())),
    PlanResourceChange: async (request, call) => {
      const type = request.type_name;
      const response = await report(call, `planning ${type}`, find(type).plan(request, call, contextOf()));
      // No change is needed any more, so whatever made an earlier change fail is resolved.
      const isSettled = isDeepStrictEqual(response.planned_state, request.prior_state);
      if (isSettled) definition.heard?.(contextOf(), `changing ${type}`, null);
      return response;
    },
    ApplyResourceChange: async (request, call) =>
      report(call, `changing ${request.type_name}`, find(request.type_name).apply(request, call, contextOf())),
    ImportResourceState: async (request, call) => find(request.type_name).import(request, call, contextOf()),
  };
}

interface Reported {
  readonly diagnostics: readonly Diagnostic[];
}

/** The errors among the diagnostics, each with its fix; null when there are none. */
function refusalIn(diagnostics: readonly Diagnostic[]): string | null {
  // The user knows the reason of an interruption, and Terraform does not wait for this process.
  const errors = diagnostics.filter(({ severity, isInterruption }) => severity === 'ERROR' && !isInterruption);
  return errors.length === 0 ? null : errors.map(({ summary, detail }) => `${summary}\n${detail}`).join('\n');
}

async function diagnosed(call: CallContext, work: () => Promise<void>): Promise<Reported> {
  try {
    await call.run(work);
    return { diagnostics: [] };
  } catch (error) {
    return { diagnostics: [failureDiagnostic(error, 'configuring the provider')] };
  }
}
