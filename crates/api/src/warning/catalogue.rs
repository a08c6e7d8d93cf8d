//! Every kind of warning. A line makes a function of that name, whose code is the name with hyphens. `ui/src/texts/` translates them.

use super::{Argument, Items, Text, Warning, values_of};
use crate::error::{listed, listed_among};
use crate::name::pasted;
use crate::quantity::{count as many, size};

macro_rules! catalogue {
    ($($name:ident($($value:ident: $kind:ty),*) => ($($message:tt)*) $(.$more:ident($($with:tt)*))*;)*) => {
        $(pub fn $name($($value: $kind),*) -> Warning {
            let values = values_of(&[$((stringify!($value), &$value)),*]);
            Warning::new(stringify!($name), values, std::fmt::format(format_args!($($message)*)))$(.$more($($with)*))*
        })*

        /// One warning of each kind.
        pub fn samples() -> Vec<Warning> {
            vec![$($name($(<$kind as Argument>::sample()),*)),*]
        }
    };
}

fn after_colon(items: Items<'_>) -> String {
    if items.is_empty() { String::new() } else { format!(": {}", listed(items)) }
}

fn local(time: Text<'_>) -> String {
    crate::clock::local(&time.to_string(), false)
}

catalogue! {
    // Any reply
    other(detail: Text<'_>) => ("{detail}");
    more(count: u64) => ("and {count} more");
    not_final() => ("the change is accepted, but not final yet: wizefs sync says why");
    behind(detail: Text<'_>) =>
        ("the newest changes are not recorded yet, because {detail}; wizefs sync waits for them");
    short_passphrase() =>
        ("the passphrase is weak, because it is short: choose 12 characters or more, such as several words");
    repetitive_passphrase() => ("the passphrase is weak, because it repeats a few characters: choose several words");

    // Files and their versions
    former_content_saved(path: Text<'_>, folder: Text<'_>) =>
        ("the former content of {path} came from outside wizefs and has no version, so it is saved in {folder}");
    former_content_unversioned(path: Text<'_>, bucket: Text<'_>) =>
        ("the former content of {path} is gone for good, because {bucket} keeps no old versions of it");
    former_content_gone(path: Text<'_>) =>
        ("the former content of {path} is gone for good, because it had no kept version");
    content_not_kept(path: Text<'_>, bucket: Text<'_>) =>
        ("{path} is recorded, but its content is not kept: wizefs bucket versions {bucket} says why");
    accepted_with_damage(path: Text<'_>, detail: Text<'_>) => ("{path}: {detail}");
    versions_missing(bucket: Text<'_>, detail: Text<'_>) => ("{bucket}: {detail}");
    versions_dropped(bucket: Text<'_>, detail: Text<'_>) => ("{bucket}: {detail}");
    versions_damaged(detail: Text<'_>) => ("{detail}");
    hold_without_versions(bucket: Text<'_>) =>
        ("this machine keeps no versions of {bucket}: wizefs bucket versions {bucket} on");
    hold_nearly_full(bucket: Text<'_>) =>
        ("the versions of {bucket} are nearly full, and a hold drops nothing, so new contents may not be kept: raise --space");
    files_excluded(bucket: Text<'_>, count: u64) =>
        ("from now on, changes of {} get no versions and no backup; the earlier versions stay", many(count, "recorded file"))
        .hint(format!("wizefs problems --ack files-excluded {bucket}"));
    replaced_bytes_saved(folder: Text<'_>) => ("the replaced bytes are saved in {folder}");
    foreign_file_stays(path: Text<'_>) => ("{path} stays as it is: it has bytes that did not come through wizefs");

    // Recording
    not_recording(bucket: Text<'_>, detail: Text<'_>) => ("{bucket} is not recording: {detail}");
    still_written(path: Text<'_>) => ("{path} is still being written, so its content is not final");
    still_hashed(path: Text<'_>) => ("{path} is still being hashed, because most of it is holes; its size is recorded");
    snapshot_incomplete(bucket: Text<'_>, detail: Text<'_>) => ("{detail}");
    mount_bypassed(folder: Text<'_>, items: Items<'_>) =>
        ("these programs opened {folder} before and bypass the mount: {}", items.join(", "))
        .hint("enter the folder again, in a shell with: cd \"$PWD\"");
    root_kept_out(bucket: Text<'_>, folder: Text<'_>) =>
        ("root cannot read {folder} now, so a backup of the whole machine misses it: /etc/fuse.conf lacks user_allow_other")
        .hint(format!("echo user_allow_other | sudo tee -a /etc/fuse.conf; wizefs unmount {bucket}; wizefs mount {bucket}"));
    own_path_not_recorded(bucket: Text<'_>, folder: Text<'_>) =>
        ("work in {folder} itself is not recorded: it gets no version and no backup")
        .hint(format!("to record it: wizefs unmount {bucket}; wizefs mount {bucket} --in-place --at-start"));

    // Moments
    clock_went_back(bucket: Text<'_>, time_from: Text<'_>, time_to: Text<'_>) =>
        ("the clock went back from {} to {}, so this time may mean another moment", local(time_from), local(time_to))
        .hint(format!("a block or a version is certain: wizefs log {bucket} shows them"));
    dated_by_author(time: Text<'_>) =>
        ("only the author's clock dates the last change here: the voters signed it on {}", local(time));
    earlier_snapshot(time: Text<'_>) =>
        ("files were changing at that time, so this is the snapshot of {}", local(time)).minor();
    not_a_snapshot() => ("this is not a snapshot, so files that were open may be inconsistent");
    between_snapshots(snapshot: Text<'_>) =>
        ("this is not a snapshot, so files that were open may be inconsistent; the snapshot before it is {snapshot}");
    snapshot_lacks_saves(at: Text<'_>, count: u64, items: Items<'_>) =>
        ("this tree lacks saves that were finished by then, which --at {at} has: {}", listed_among(items, count));
    changes_erased(bucket: Text<'_>) => ("changes of {bucket} were erased, so files that it had then may be missing");
    newest_not_final() => ("the newest changes are stored here, and are not final yet").minor();
    other_entry_then(path: Text<'_>) => ("this path had another file or folder then; today's was called {path}");
    former_name(path: Text<'_>) => ("it was called {path} then").minor();
    content_before_writing(path: Text<'_>) =>
        ("{path} was being written then, so this is the content that it had before");
    content_unfinished(path: Text<'_>) => ("{path} was being written then, so this content may be unfinished");
    version_foreign(path: Text<'_>) => ("this version of {path} is foreign: it did not come through wizefs");

    // Restoring
    metadata_inexact(detail: Text<'_>, items: Items<'_>) => ("{detail}: {}", listed(items));
    metadata_not_kept() =>
        ("times and extended attributes may differ, because the version store was full at that time").minor();
    restored_foreign(items: Items<'_>) => ("foreign or damaged, so nobody vouches for the content: {}", listed(items));
    restored_while_written(items: Items<'_>) =>
        ("being written at that moment, so the content may be an earlier or unfinished one: {}", listed(items));
    journal_differs(items: Items<'_>) =>
        ("a database can be corrupt without its journal of the same moment: {}", listed(items))
        .hint("before you open it, restore its whole folder with --delete or --to, from a moment at which it was not written");
    later_access_undone(items: Items<'_>) =>
        ("in what is restored, later changes of owners or permissions are undone: {}", listed(items)).minor();
    changed_since(items: Items<'_>) => ("not restored, because they have changed since: {}", listed(items)).minor();
    restored_beside(items: Items<'_>) => ("under a new name, because the old one is in use: {}", listed(items)).minor();
    bytes_given_up(count: u64, items: Items<'_>) =>
        ("the bytes of {} are given up for good, because they are not kept{}", many(count, "file"), after_colon(items));
    undo_inexact(count: u64) =>
        ("an undo cannot leave {} as before, because of changes outside wizefs", many(count, "path")).minor();
    newer_left(count: u64) => ("{} left, because --delete was not given", many(count, "newer path")).minor();
    excluded_left(count: u64) => ("{} left alone", many(count, "excluded path")).minor();
    special_left(count: u64) =>
        ("{} left, because pipes, sockets and devices are removed only with their folder", many(count, "special file"))
        .minor();

    // Erasing
    stays_for_repair(count: u64, path: Text<'_>) =>
        ("the content of {} stays: {path} has it too, or needs it for a repair", many(count, "version"));
    saves_not_recorded(detail: Text<'_>) => ("the newest saves are not recorded yet, so their versions stay: {detail}");
    stays_in_trash() => ("contents stay in the trash or in backup files; delete those, and repeat this command");
    stays_in_deleted_folder() =>
        ("versions of a deleted folder of the same name stay; to erase them, rename the present folder for a moment, and repeat this command");
    stays_in_deleted_bucket(bucket: Text<'_>) =>
        ("a deleted bucket {bucket} is still kept with its last files; to erase it: wizefs bucket erase {bucket}");
    stays_in_moved_file(path: Text<'_>) =>
        ("versions of files that were moved away stay; to erase those of one: wizefs forget --content {}", pasted(path.to_string()));
    stays_in_other_file(path: Text<'_>) => ("the content stays: {path} has it too");
    stays_in_frozen_copy(bucket: Text<'_>) =>
        ("this copy no longer follows, so its folder keeps removed files until: wizefs delete {bucket} --copy");
    stays_on_machines(items: Items<'_>) =>
        ("each machine keeps its own versions, so erase them on {} too", items.join(", "));

    // The backup
    backup_lacks_change(detail: Text<'_>) =>
        ("the backup lacks this change, so a rescue would undo it: {detail}; wizefs sync --offsite retries");
    backup_lacks_log(detail: Text<'_>) =>
        ("the offsite store lacks the end of this log, so a rescued ledger would seem to contradict this: {detail}");
    backup_keeps_bucket(bucket: Text<'_>, days: u64, detail: Text<'_>) =>
        ("for {days} days, the offsite store keeps the backup of {bucket}{detail}; to erase it now: wizefs offsite prune {bucket}");
    store_away(store: Text<'_>, days: u64) =>
        ("{store} is away, and may still have what is erased here. It follows {days} days after its return, or with wizefs offsite prune");
    store_absent(store: Text<'_>) => ("{store} is away, so it is left out");
    old_passphrase_opens_backup() => ("the old passphrase may still open the backup");
    store_keeps_erased(detail: Text<'_>) => ("{detail}");
    store_hides_deleted() =>
        ("the S3 bucket has versioning, so the provider keeps erased data until a lifecycle rule removes old versions");
    store_refuses_deletion(detail: Text<'_>) => ("the store refuses to delete, so erased data stays there: {detail}");
    store_full(detail: Text<'_>) => ("{detail}");
    store_unconditional() =>
        ("this store does not refuse a second write of a name, so two machines that write at once may not notice it");
    store_on_same_disk() =>
        ("the store is on the same disk as your files, in memory, or inside a container, so it is no independent backup");
    recovery_beside_backup(path: Text<'_>, folder: Text<'_>) =>
        ("the recovery file {path} is on the same disk as the backup {folder}, so whoever finds that disk can read all your files")
        .hint("move the recovery file to another place");
    backup_needs_current(bucket: Text<'_>) =>
        ("{bucket} still keeps its current files, because the backup needs them");
    store_moved() => ("earlier recovery files name the old address, so a rescue with them needs --from");
    store_copy_lacks(bytes: u64) =>
        ("this copy lacks {} of versions and deleted files that are not on this machine", size(bytes));
    store_of_other_root() => ("repeat all holds, erasures and token removals that only the other root had");
    ledger_uploaded_again() => ("the ledger is uploaded again");
    store_has_unused_objects(days: u64) =>
        ("objects that this root does not use may contain erased data. They stay for {days} days, or until: wizefs offsite prune");
    store_not_taken_over(detail: Text<'_>) => ("the store is not taken over yet: {detail}");
    store_not_pruned(store: Text<'_>) => ("{store} is away, so run this again when it is back");
    unnamed_objects_stay() =>
        ("objects that no step names stay, and may have contents of this bucket: wizefs offsite prune");
    unnamed_objects_expire(days: u64, items: Items<'_>) =>
        ("deleted in {days} days, because no step names it: {}", listed(items));
    versions_only_in_store(bytes: u64) => ("{} of versions are now only in the store", size(bytes));
    versions_overfull(bucket: Text<'_>) =>
        ("{bucket} has more versions than its space, so the oldest are dropped when their days are over")
        .hint(format!("wizefs bucket versions {bucket} --space SIZE"));

    // Evidence
    differs_from_ledger(path: Text<'_>, detail: Text<'_>) => ("{path} {detail}; the proof shows only what was recorded")
        .hint(format!("wizefs verify {}", pasted(path.to_string())));
    proof_shows_former_path(path: Text<'_>) =>
        ("whoever gets this proof sees the path under which the file was saved: {path}")
        .hint("if that path is confidential, save a copy of the file, and prove that");
    witness_missing(witness: Text<'_>, detail: Text<'_>) =>
        ("the witness {witness} is missing in this proof: {detail}");
    witnesses_unreadable(detail: Text<'_>) => ("no witness is asked: {detail}");
    no_witness_here() => ("no witness confirms the time of this proof yet, and this machine asks none");
    too_few_signatures() =>
        ("too few machines have signed this proof, so the policy of wizefs nodes --policy refuses it")
        .hint("make it again when a majority is reachable: wizefs nodes");
    proof_not_anchored(detail: Text<'_>) =>
        ("this proof has no anchor, so the policy of the main chain may refuse it: {detail}");
    main_key_unconfirmed(detail: Text<'_>) => ("this is the last known key of the main chain: {detail}");
    package_exception(exception: Text<'_>, text: Text<'_>, count: u64, items: Items<'_>) => ("{text}{}", after_colon(items));
    package_differs(bucket: Text<'_>, path: Text<'_>) =>
        ("{bucket} differs from its history, for example at {path}: see wizefs verify {bucket}");
    package_not_from_home(bucket: Text<'_>, home: Text<'_>) =>
        ("{bucket} is changed on {home}: export it there to include its newest changes");
    package_without_trash() => ("the contents of the trash are left out: empty the trash, or add --trash");
    package_without_journal() =>
        ("this database has a journal beside it: export its folder, to include all transactions");
    package_not_stamped() => ("no authority has stamped the package itself, so it has no export.tsr");
    package_not_logged() => ("the other machines have not recorded this export, so this machine alone signs it");
    package_undersigned() =>
        ("too few cosigners or machines have signed, so the policy of wizefs witness list --policy refuses this package: export it again when they are back");

    // Several machines
    risk_accepted(detail: Text<'_>) => ("{detail}");
    hold_unknown(detail: Text<'_>) => ("it is unknown whether another machine has begun a hold ({detail})");
    blocks_given_up(machine: Text<'_>, highest: u64, kept: u64) =>
        ("{machine} had final blocks up to {highest}, and those after {kept} are given up");
    erased_versions_elsewhere(machine: Text<'_>, detail: Text<'_>) =>
        ("{machine} can still restore {detail}; repeat wizefs forget --content there");
    machine_not_asked(machine: Text<'_>) => ("{machine} could not be asked for old versions that only it has");
    reader_not_asked(machine: Text<'_>, bucket: Text<'_>) =>
        ("this machine may not ask whether {machine} has all files of the private {bucket}");
    repair_after_recovery(detail: Text<'_>) =>
        ("{detail}; when the others have joined again, run wizefs repair before you change any");
    copies_incomplete(items: Items<'_>) =>
        ("this machine lacks files of {}; before a takeover, let the surviving machines return: wizefs join INVITATION --again", items.join(", "));
    no_home(bucket: Text<'_>) =>
        ("{bucket} has no home now; on a remaining machine: wizefs hand {bucket} NODE --force");
    no_copy(bucket: Text<'_>) => ("{bucket} has no copy now; on its home: wizefs bucket readers {bucket} NODE");
    backup_left_behind() => ("the backup of this machine gets no more changes; on a remaining one: wizefs offsite add");
    last_versions_here(bucket: Text<'_>) => ("this machine may have the last versions of the deleted {bucket}");
    returns_to_snapshot(bucket: Text<'_>, machine: Text<'_>) =>
        ("{bucket} returns to its last snapshot; on {machine}, wizefs problems names the later changes");
    home_lacks_file(machine: Text<'_>, path: Text<'_>, detail: Text<'_>) => ("{machine} lacks {path}: {detail}");
    address_silent(machine: Text<'_>, address: Text<'_>, detail: Text<'_>) =>
        ("{machine} does not answer at {address} now, but the address is saved: {detail}");
    shard_still_listed(detail: Text<'_>) => ("{detail}");

    // After a rescue or a takeover
    back_at_snapshot(bucket: Text<'_>, time: Text<'_>, snapshot: Text<'_>, block: u64, detail: Text<'_>) =>
        ("{bucket} is back at its snapshot of {time}. Later contents and permissions are undone: {detail}. wizefs diff {bucket} {snapshot} {block} lists them, and wizefs restore PATH --at {block} brings one back");
    not_in_snapshot(detail: Text<'_>) => ("the snapshot could not capture {detail}, which may not fit the other files");
    no_recent_snapshot(bucket: Text<'_>, time: Text<'_>) =>
        ("{bucket} has no recent snapshot that is complete here, so files that were open may be inconsistent. This takes the last snapshot that has a database: wizefs restore {bucket}/FOLDER --at {time} --to DIR");
    rollback_advised(bucket: Text<'_>, when: Text<'_>, snapshot: Text<'_>) =>
        ("files of {bucket} that were open may be inconsistent; {when}, run: wizefs restore {bucket} --at {snapshot} --delete");
    earlier_contents_saved(bucket: Text<'_>, folder: Text<'_>) =>
        ("the contents that {bucket} had before its last changes are in {folder}");
    changed_during_rescue(bucket: Text<'_>, folder: Text<'_>) =>
        ("files of {bucket} that were changed during the rescue are now in {folder}");
    store_lacks_metadata(bucket: Text<'_>) => ("the store lacks the metadata of its last snapshot of {bucket}");
    rights_inexact(detail: Text<'_>) => ("some entries have {detail}");
    already_foreign(detail: Text<'_>) => ("these files were already foreign or damaged: {detail}");
    access_differs(items: Items<'_>) =>
        ("owners, ACLs or permissions differ from the last snapshot: {}", listed(items));
    access_not_compared(bucket: Text<'_>, detail: Text<'_>) =>
        ("the owners and ACLs of {bucket} are not compared with the backup: {detail}");
    accounts_missing(detail: Text<'_>) =>
        ("create these accounts with their old numbers, because they own files: {detail}");
    upload_incomplete(detail: Text<'_>) => ("the last upload was incomplete: {detail}");
    settings_invalid(detail: Text<'_>) => ("the saved settings are invalid, so the defaults apply: {detail}");
    folder_survived(bucket: Text<'_>, folder: Text<'_>) => ("{bucket} uses its surviving folder {folder} again");
    folder_not_used(bucket: Text<'_>, folder: Text<'_>) =>
        ("{folder} is not used for {bucket}, so work there is neither recorded nor backed up");
    folder_moved(bucket: Text<'_>) => ("the files of {bucket} are now in a folder inside the root").minor();
    archive_missing(bucket: Text<'_>) =>
        ("{bucket} is now a folder without a passphrase, because the store lacks its archive");
    newer_than_backup(bucket: Text<'_>, count: u64, detail: Text<'_>) =>
        ("{bucket} has {} that the backup lacks{detail}", many(count, "change"));
    removed_since_backup(items: Items<'_>) =>
        ("removed since the backup, and still kept as versions: {}", listed(items));
    fewer_permissions(folder: Text<'_>) =>
        ("{folder} has fewer permissions, because a parent folder was private on the old machine");
    disk_absent(bucket: Text<'_>, folder: Text<'_>) =>
        ("{bucket} was on a disk at {folder}, where nothing is mounted now. If that disk has survived: wizefs stop, mount it, and wizefs mount {bucket} --new-backing");
    mountpoint_missing(bucket: Text<'_>, folder: Text<'_>) =>
        ("the mountpoint of {bucket} is missing: mkdir -p {}; wizefs mount {bucket} --at-start", pasted(folder.to_string()));
    passphrase_not_tested(bucket: Text<'_>) =>
        ("{bucket} is encrypted, so you also need its passphrase or recovery key, which this has not tested").minor();
    links_leave_trial(items: Items<'_>) =>
        ("these symbolic links lead out of the trial, perhaps to live files: {}", listed(items));
    recovery_file_outdated(store: Text<'_>) =>
        ("the recovery file names another store, so update it: wizefs offsite add {store} --recovery FILE");
    store_continued(name: Text<'_>, store: Text<'_>) =>
        ("the store {name} is continued when its disk is at {store}, unless it has newer saves");
    store_needs_key(name: Text<'_>, store: Text<'_>) =>
        ("the store {name} needs its key again: wizefs offsite add {store} --as {name} --keyfile FILE");
    store_unused(store: Text<'_>, block: u64) => ("{store} is not used; it has block {block}").minor();
    store_may_be_newer(store: Text<'_>, detail: Text<'_>) => ("{store} cannot be used, and may be newer: {detail}");
    former_root_kept(folder: Text<'_>) => ("the former ledger and keys of this root are in {folder}");
    tokens_work_again(items: Items<'_>) =>
        ("the tokens of {} work here, even if you have removed one after the last upload", listed(items));
    excluded_not_backed_up(count: u64) => ("the backup does not have {}", many(count, "excluded file")).minor();
    packs_unnamed(count: u64) =>
        ("no step names {} in the store: its last upload was not finished, or this copy of the store is incomplete. They stay for 30 days", many(count, "pack")).minor();
    not_backed_up_yet(detail: Text<'_>) => ("this root is not backed up yet: {detail}");
    waits_for_others() =>
        ("this machine changes nothing until it has compared its history with the other machines")
        .minor().hint("if they are gone for good: wizefs recover");

    // Messages, sites and coins
    left_out_of_message(detail: Text<'_>) => ("{detail}");
    box_failed(detail: Text<'_>) => ("{detail}");
    site_without_index() => ("the site has no index.html, so its address shows no page");
    site_loads_from_others(items: Items<'_>) =>
        ("a site can load only its own files, and this one loads from {}", listed(items));
    site_lacks_files(items: Items<'_>) => ("pages load files that the site lacks: {}", listed(items));
    site_lacks_private(items: Items<'_>) =>
        ("these files are not published, because their permissions do not let everybody read them: {}", listed(items))
        .hint("to publish them, run chmod o+rX on them and their folders");
    site_for_subfolder(items: Items<'_>) =>
        ("pages load files that the site lacks, as if it was built for a subfolder: {}", listed(items));
    redirects_too_large(bytes: u64) => ("_redirects has no effect, because it has more than {}", size(bytes));
    redirects_ignored(items: Items<'_>) =>
        ("these lines of _redirects have no effect: {}. Check their form, and that the file is UTF-8", listed(items));
    site_too_large(bytes: u64) => ("nobody can follow this site, because it has more than {}", size(bytes));
    site_too_many_files() => ("nobody can follow this site, because the list of its files is too long");
    receiver_on_other_chain(name: Text<'_>) =>
        ("{name} has another chain, so their wizefs cannot see the token or pass it on, and you cannot take it back")
        .hint("wizefs token proof shows them that it is theirs; with wizefs token lend, it stays yours");
    old_key_valid() => ("the old key is valid until the change is final: wizefs sync says why it is not");
    old_key_spends(detail: Text<'_>) =>
        ("the old key still spends on the main chain, until wizefs sync --main works: {detail}");
}
