//! The doctor for the interface. It is the command itself, so that both find the same.

use crate::Ui;
use std::process::{Command, Stdio};
use wizefs_api::Doctor;
use wizefs_api::error::{Error, Kind, Result};

impl Ui {
    /// What `wizefs doctor` finds, or repairs with `fix`.
    ///
    /// # Errors
    /// The command cannot be run.
    pub fn doctor(&self, fix: bool) -> Result<Doctor> {
        let mut command = Command::new("/proc/self/exe");
        command.arg("--root").arg(self.root.path()).args(["--json", "doctor"]);
        if fix {
            command.arg("--fix");
        }
        let output = command.stdin(Stdio::null()).output();
        let output = output.map_err(|e| Error::io(Kind::Failed, "cannot run wizefs doctor", &e))?;
        serde_json::from_slice(&output.stdout).map_err(|e| {
            let said = String::from_utf8_lossy(&output.stderr);
            Error::new(Kind::Failed, format!("wizefs doctor gave no result ({e}): {}", said.trim()))
        })
    }
}
