//! Why this process has opened the data directory.

/// Why this process opened the root.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RunMode {
    /// For one command that needs no mount.
    Command,
    /// To serve mounts and requests until its last mount is gone.
    Mounts,
    /// To serve until it is stopped.
    Service,
}
