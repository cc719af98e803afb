/** An EC2 Instance Connect endpoint, through which callers who have the permission reach machines in its network. */
export interface ConnectEndpoint {
  readonly id: string;
  readonly dnsName: string;
}
