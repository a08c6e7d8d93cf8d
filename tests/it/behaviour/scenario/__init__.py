"""The chapters of the scenario. Each begins in an empty folder, and its root is the folder `root` there."""

from . import buckets, evidence, history, machines, operations, people, routes

# These run twice: piped, and with --json.
COMMANDS = [
    buckets.files,
    buckets.adopted,
    buckets.archives,
    buckets.encrypted,
    buckets.mounts,
    history.versions,
    history.deleted_files,
    history.erasing,
    history.open_files,
    history.damage,
    evidence.proofs,
    evidence.packages,
    evidence.witnesses,
    evidence.proxy_variables,
    operations.node,
    operations.backup,
    people.coins,
    people.ownership,
    people.messages,
    people.sites,
    machines.cluster,
    machines.shard,
]

ROUTES = [routes.rest, routes.access, routes.predecessor, routes.webdav]

# The commands of `wizefs --help` that no chapter runs, with the reasons.
LEFT_OUT = {
    "help": "its text is for people",
    "login": "it needs the systemd of the account that runs the test",
}
