/** What a policy may allow on a path. */
type Capability = 'create' | 'read' | 'update' | 'patch' | 'delete' | 'list' | 'sudo' | 'deny';

/** Capabilities for requests that have no other parameters than these, and no other values of them. */
interface Limited {
  readonly capabilities: readonly Capability[];
  readonly parameters: Readonly<Record<string, readonly string[]>>;
}

/** A policy as data: path to capabilities. */
export type PolicyRules = Readonly<Record<string, readonly Capability[] | Limited>>;

/** A policy as the engine takes it at `sys/policies/acl/<name>`. */
export interface PolicyDocument {
  readonly name: string;
  /** HCL. */
  readonly policy: string;
}

/** Renders rules as HCL and keeps their order, because administrators read the result in the engine. */
export function policyDocument(name: string, rules: PolicyRules): PolicyDocument {
  const blocks = Object.entries(rules).map(([path, rule]) => `path "${path}" {\n${linesOf(rule).join('\n')}\n}\n`);
  return { name, policy: blocks.join('\n') };
}

function linesOf(rule: PolicyRules[string]): string[] {
  const list = (values: readonly string[]) => `[${values.map((value) => JSON.stringify(value)).join(', ')}]`;
  if (!('parameters' in rule)) return [`  capabilities = ${list(rule)}`];
  const allowed = Object.entries(rule.parameters).map(([name, values]) => `    "${name}" = ${list(values)}`);
  return [...linesOf(rule.capabilities), '  allowed_parameters = {', ...allowed, '  }'];
}
