#!/usr/bin/env bash
# Runs all checks that read the sources: structure, format, lints, generated files, dependencies and documentation.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
source scripts/lib/build.sh
source scripts/lib/steps.sh
source scripts/lib/tools.sh
source scripts/lib/checks.sh
source scripts/lib/interface.sh

gate "structure and manual" check_structure
prepare lint
lint
gate "interface made from ui/src" check_ui
gate "code made from proto/wizefs.proto" check_generated
gate "workflow and compose files" check_deployment
gate "dependencies" check_dependencies
gate "documentation" check_docs
gate "desktop build" build_desktop
report
