/** How a code host's API handles the comments of a pull or merge request. */
export interface Forge {
  readonly name: string;
  readonly headers: (token: string) => Readonly<Record<string, string>>;
  /** API path of all comments of a pull or merge request. */
  readonly comments: (repository: string, request: number) => string;
  /** API path of one comment. */
  readonly comment: (repository: string, request: number, id: number) => string;
  readonly update: 'PATCH' | 'PUT';
  /** `of`: attribute of a comment that holds its author; `login`: attribute of an account that holds its name. */
  readonly author: { readonly of: string; readonly login: string };
}

/** GitHub's REST API, which is the same on GitHub Enterprise Server. */
export const GITHUB: Forge = {
  name: 'GitHub',
  headers: (token) => ({ authorization: `Bearer ${token}`, 'x-github-api-version': '2022-11-28' }),
  comments: (repository, request) => `/repos/${repository}/issues/${request}/comments`,
  comment: (repository, _request, id) => `/repos/${repository}/issues/comments/${id}`,
  update: 'PATCH',
  author: { of: 'user', login: 'login' },
};

/** GitLab's REST API; `repository` is the number of the project. */
export const GITLAB: Forge = {
  name: 'GitLab',
  // Unlike `private-token`, this header does not follow a redirect to another origin.
  headers: (token) => ({ authorization: `Bearer ${token}` }),
  comments: (repository, request) => `/projects/${repository}/merge_requests/${request}/notes`,
  comment: (repository, request, id) => `/projects/${repository}/merge_requests/${request}/notes/${id}`,
  update: 'PUT',
  author: { of: 'author', login: 'username' },
};
