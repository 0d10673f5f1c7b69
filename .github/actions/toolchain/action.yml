name: Toolchain
description: Installs Maven, Java, Python, Node.js and Go in a container of Debian 12, whose own versions are too old.

runs:
  using: composite
  steps:
    - shell: bash
      run: |
        git config --global --add safe.directory '*'
        apt-get install -y --no-install-recommends maven python3-venv
        .ci/install-maven
        apt-get purge -y --autoremove maven # and with it Debian's Java
    - uses: actions/setup-java@v6
      with: {distribution: temurin, java-version: 25}
    - name: Make it the system's Java, for tests that start programs without this environment
      shell: bash
      run: update-alternatives --install /usr/bin/java java "$JAVA_HOME/bin/java" 10000
    # actions/setup-python has no builds for Debian. uv reads .python-version, and /opt is readable for tests that run as other users.
    - shell: bash
      env:
        UV_PYTHON_INSTALL_DIR: /opt/python
        UV_PYTHON_BIN_DIR: /usr/local/bin
      run: |
        /usr/bin/python3 -m venv /opt/uv
        /opt/uv/bin/pip install -q --disable-pip-version-check uv==0.14.1
        /opt/uv/bin/uv python install --default
    - uses: actions/setup-node@v7
      with: {node-version: 26, package-manager-cache: false}
    - uses: actions/setup-go@v7
      with: {go-version: "1.27", check-latest: true, cache: false}
