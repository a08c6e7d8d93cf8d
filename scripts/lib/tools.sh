# shellcheck shell=bash
# Installs tools from crates.io, PyPI and conda-forge. The versions are fixed, so that the checks do not change by themselves.

tools="$CARGO_TARGET_DIR/tools"

# install_crate NAME VERSION [OPT-LEVEL]. For most tools, optimisation takes longer than it saves.
install_crate() {
    CARGO_PROFILE_RELEASE_OPT_LEVEL="${3:-0}" CARGO_PROFILE_RELEASE_LTO=off CARGO_PROFILE_RELEASE_CODEGEN_UNITS=16 \
        CARGO_PROFILE_RELEASE_DEBUG=false \
        cargo install --quiet --locked --root "$tools" --target-dir "$tools/build" "$1@$2" ||
        tool_is_missing "$1 cannot be installed"
}

# install_python FOLDER REQUIREMENT... creates a Python environment.
install_python() {
    local folder="$tools/$1"
    shift
    [ "$(cat "$folder/installed" 2>/dev/null)" != "$*" ] || return 0
    if { python3 -m venv --clear "$folder" || /usr/bin/python3 -m venv --clear "$folder"; } &&
        "$folder/bin/pip" install -q --disable-pip-version-check --no-compile "$@"; then
        say "$*" >"$folder/installed"
    else
        rm -rf "$folder"
        tool_is_missing "$1 cannot be installed"
    fi
}

# install_conda NAME VERSION needs micromamba.
install_conda() {
    ! compgen -G "$tools/$1/conda-meta/$1-$2-*" >/dev/null || return 0
    rm -rf "${tools:?}/$1"
    micromamba create -q -y -p "$tools/$1" --override-channels -c conda-forge "$1=$2" ||
        tool_is_missing "$1 cannot be installed from conda-forge with micromamba"
}

# Install the programs that tests/it runs: a gRPC client, a tester for bags, an S3 server, and what drives a browser.
install_test_tools() {
    step "install grpcio" install_python python \
        grpcio==1.86.1 grpcio-reflection==1.86.1 grpcio-health-checking==1.86.1 protobuf==7.37.1
    step "install bagit-python" install_python bagit bagit==1.9.0
    step "install SeaweedFS" install_conda seaweedfs 4.18
    step "install the packages of ui/" enter_ui
}

# The campaigns also need a tester for OpenAPI, and two suites for file systems.
install_campaign_tools() {
    install_test_tools
    step "install schemathesis" install_python schemathesis schemathesis==4.32.5
    step "install pjdfstest" install_crate pjdfstest 0.2.2
    # fsx generates and compares every byte, which is slow without optimisation.
    step "install fsx" install_crate fsx 0.3.2 1
}
