//! Limits a restore to what its caller may do. The steps run with the rights of the node, so everything is checked in the plan.

use super::compare::{Difference, Place};
use super::{Job, is_long_name_folder};
use crate::access::Action;
use crate::buckets::rights::Rights;
use crate::history::PastFound;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_fs::{BucketPath, FoundKind};

const PRESENT_ACCESS: &str = "the present owner and permissions, because a restore for an account does not change them";

fn denied() -> Error {
    Error::new(Kind::Unauthorised, "permission denied").hint("--force restores what the account may change")
}

impl Job<'_> {
    fn allows_now(&self, stored: &BucketPath, action: Action) -> Result<bool> {
        let Some(who) = self.caller.credentials()? else { return Ok(true) };
        Ok(self.disk.way(stored)?.allows(who, action))
    }

    fn can_read(&self, wanted: &PastFound) -> Result<bool> {
        self.then.allows_on(self.history, &self.disk, wanted, Action::Read)
    }

    /// Refuse to compare the entries of a folder that the caller cannot list, now or in the wanted tree.
    pub(super) fn check_listing(&self, place: &Place) -> Result<()> {
        if is_long_name_folder(&self.then, &place.path) {
            return Ok(());
        }
        let is_folder_now = place.found.as_ref().is_some_and(|found| found.kind == FoundKind::Directory);
        let wanted_folder = place.wanted.as_ref().filter(|wanted| wanted.entry.is_directory());
        let is_allowed = (!is_folder_now || self.allows_now(&place.path, Action::Read)?)
            && wanted_folder.map_or(Ok(true), |wanted| self.can_read(wanted))?;
        if is_allowed { Ok(()) } else { Err(denied()) }
    }

    /// Only the owner brings back privileges. For an account, an existing entry keeps its owner and its permissions.
    pub(super) fn limit_rights(&self, it: &mut Difference) {
        if self.caller.is_owner() {
            return;
        }
        if it.wanted.as_ref().is_some_and(|wanted| !wanted.entry.is_directory()) {
            it.rights.remove_privileges();
        }
        it.specials.retain(|(special, _)| special.file_type == libc::S_IFIFO && !self.caller.has_account());

        if let Some(present) = it.metadata.as_ref().filter(|_| self.caller.has_account()) {
            let wanted = &it.rights.metadata;
            if wanted.mode != present.mode || !wanted.has_accounts_of(present) {
                it.rights.doubt = Some(PRESENT_ACCESS);
            }
            it.rights.metadata = wanted.clone().with_access_of(present);
            if it.kind() != Some(FoundKind::Directory) && !it.has_right_content() {
                it.rights.remove_privileges();
            }
        }
    }

    /// Give a problem to each difference that the account of the caller may not resolve.
    pub(super) fn limit_to_caller(&self, differences: Vec<Difference>) -> Result<Vec<Difference>> {
        if !self.caller.has_account() {
            return Ok(differences);
        }
        let mut limited = Vec::with_capacity(differences.len());
        for mut it in differences {
            if it.problem.is_none() && !self.may_resolve(&it)? {
                match &it.metadata {
                    // The entries of the folder are checked one by one.
                    Some(present) if it.kind() == Some(FoundKind::Directory) => {
                        it.rights = Rights { is_listed: false, ..Rights::as_present(present.clone()) };
                    }
                    _ if it.has_right_content() && it.has_right_metadata() => continue,
                    _ => it.problem = Some(denied()),
                }
            }
            limited.push(it);
        }
        Ok(limited)
    }

    fn may_resolve(&self, it: &Difference) -> Result<bool> {
        let Some(wanted) = &it.wanted else {
            return Ok(!self.query.delete || self.allows_now(&it.path, Action::Remove)?);
        };
        let is_changed_in_place = it.metadata.is_some() && it.kind() != Some(FoundKind::Symlink);
        let action = if is_changed_in_place { Action::Write } else { Action::Remove };
        Ok(self.allows_now(&it.path, action)? && self.can_read(wanted)?)
    }
}
