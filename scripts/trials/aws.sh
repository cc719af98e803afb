#!/usr/bin/env bash
# Deploys three nodes in eu-west-1, replaces them, and destroys them. About an hour, and an estimated 2 US dollars.
# Needs the AWS CLI and gpg, in an otherwise empty account, logged in with an administrator's role: only a role may delete the keys.
clean_up() {
  if [ -n "${deployed:-}" ]; then
    quorate destroy "$name" --yes
    local images snapshots id
    images=$(made_images ImageId)
    snapshots=$(made_images 'BlockDeviceMappings[].Ebs.SnapshotId')
    for id in $images; do aws ec2 deregister-image --image-id "$id"; done
    for id in $snapshots; do aws ec2 delete-snapshot --snapshot-id "$id"; done
  fi
  [ -z "${bucket:-}" ] || aws s3 rb --force "s3://$bucket"
  gpgconf --homedir "$project/gpg" --kill all
}
made_images() { aws ec2 describe-images --owners self --filters "Name=tag:trial,Values=$name" --query "Images[].$1" --output text; }
# shellcheck source=scripts/trials/common.sh
. "$(dirname "$0")/common.sh"

export AWS_REGION=eu-west-1 AWS_DEFAULT_REGION=eu-west-1
role=$(aws sts get-caller-identity --query Arn --output text | grep :assumed-role/ | cut -d / -f 2)
name=trial-$(date +%s)
aws s3 mb "s3://quorate-$name"
bucket=quorate-$name

quorate init --platform aws --yes
mkdir -m 700 gpg
mkdir -p stacks/holders
gpg --homedir gpg --batch --passphrase '' --quick-generate-key trial@example.com default default never
gpg --homedir gpg --armor --export > stacks/holders/trial.asc
edit main.ts "ProdStack(app, 'prod')" "ProdStack(app, '$name')"
edit stacks/prod.ts "bucket: 'FILL-IN'" "bucket: '$bucket'"
edit stacks/prod.ts "breakGlassRole: 'FILL-IN'" "breakGlassRole: '$role'"
edit stacks/prod.ts 'builder: {},' "builder: {}, instanceConnect: true, tags: { trial: '$name' },"
edit stacks/prod.ts 'nodes: 5' 'nodes: 3'
edit stacks/prod.ts 'deletionProtection: true' 'deletionProtection: false'
# A bucket that holds snapshots is not destroyed.
edit stacks/prod.ts 'snapshots: Snapshots.*' ''
quorate upgrade "$name" --no-review
quorate doctor "$name"
deployed=yes
quorate deploy "$name" --yes
quorate upgrade "$name" --base --no-review
quorate deploy "$name" --yes
quorate status "$name"
quorate diff "$name"
