name: Set up
description: Installs the programs that the tests do not install themselves, in a container of Debian 12

runs:
  using: composite
  steps:
    - shell: bash
      run: |
        git config --global --add safe.directory "$GITHUB_WORKSPACE"
        apt-get update -qq
        apt-get install -qq -y --no-install-recommends python3-pip python3-venv systemd
        curl -fsSL https://conda.anaconda.org/conda-forge/linux-64/micromamba-2.3.3-0.tar.bz2 -o /tmp/micromamba.tar.bz2
        echo 'e7274528ceb9c20d048a428d6c22d7e02e268f8ffb762c4c365422347c8b8ba2  /tmp/micromamba.tar.bz2' | sha256sum --check
        tar -xjf /tmp/micromamba.tar.bz2 -C /usr/local bin/micromamba
        micromamba create --yes --quiet --prefix /opt/tools --override-channels --channel conda-forge terraform=1.15.5 go-nocgo=1.26.3
        ln -s /opt/tools/bin/terraform /opt/tools/bin/go /usr/local/bin/
