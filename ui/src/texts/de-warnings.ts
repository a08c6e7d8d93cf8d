// The German texts of the warnings.
import type * as en from './en-warnings.ts';

export const warnings: typeof en.warnings = {
  other: 'wizefs hat eine Warnung gesendet.',
  more: 'Weitere Warnungen: {count}',
  'not-final': 'Die Änderung ist angenommen, aber noch nicht endgültig.',
  behind: 'Die neuesten Änderungen sind noch nicht aufgezeichnet.',
  'short-passphrase': 'Die Passphrase ist kurz. Wählen Sie mindestens 12 Zeichen, etwa mehrere Wörter.',
  'repetitive-passphrase': 'Die Passphrase wiederholt wenige Zeichen. Wählen Sie mehrere Wörter.',
  'former-content-saved': 'Der frühere Inhalt von {path} kam von außerhalb von wizefs und liegt jetzt in {folder}.',
  'former-content-unversioned':
    'Der frühere Inhalt von {path} ist endgültig weg, weil der Ordner keine Versionen davon aufbewahrt.',
  'former-content-gone': 'Der frühere Inhalt von {path} ist endgültig weg, weil keine Version aufbewahrt war.',
  'content-not-kept': '{path} ist aufgezeichnet, aber der Inhalt wird nicht als Version aufbewahrt.',
  'accepted-with-damage': '{path} ist übernommen, war aber beschädigt.',
  'versions-missing': 'Einige Versionen von {bucket} werden nicht aufbewahrt.',
  'versions-dropped': 'Alte Versionen von {bucket} wurden verworfen, um Platz zu schaffen.',
  'versions-damaged': 'Einige Versionen sind beschädigt oder fehlen.',
  'hold-without-versions': 'Dieser Computer bewahrt keine Versionen von {bucket} auf, also schützt die Sperre keine.',
  'hold-nearly-full':
    'Der Platz für Versionen von {bucket} ist fast voll, und eine Sperre verwirft nichts. Erlauben Sie mehr Platz.',
  'files-excluded':
    'Aufgezeichnete Dateien, deren Änderungen ab jetzt weder Versionen noch eine Sicherung bekommen: {count}. Ihre früheren Versionen bleiben.',
  'replaced-bytes-saved': 'Die ersetzten Daten liegen in {folder}.',
  'foreign-file-stays': '{path} bleibt, wie es ist, weil es Daten von außerhalb von wizefs enthält.',
  'not-recording': '{bucket} wird nicht aufgezeichnet.',
  'still-written': '{path} wird noch geschrieben, also ist der Inhalt nicht endgültig.',
  'still-hashed': 'Von {path} ist bisher nur die Größe aufgezeichnet.',
  'snapshot-incomplete': 'Der Snapshot von {bucket} ist unvollständig.',
  'mount-bypassed':
    'Diese Programme waren schon vorher in {folder}, daher werden ihre Änderungen nicht aufgezeichnet. Starten Sie sie neu.',
  'root-kept-out':
    'Das Konto root kann {folder} jetzt nicht lesen, daher fehlt der Ordner in einer Sicherung des ganzen Computers. Um das zu ändern, fügen Sie die Zeile user_allow_other zu /etc/fuse.conf hinzu, und starten Sie wizefs neu.',
  'own-path-not-recorded': 'Arbeit direkt in {folder} bekommt weder Versionen noch eine Sicherung.',
  'clock-went-back':
    'Die Uhr wurde von {time_from} auf {time_to} zurückgestellt, daher kann diese Zeit einen anderen Moment meinen.',
  'dated-by-author':
    'Nur die Uhr des Urhebers datiert die letzte Änderung. Die Abstimmenden haben sie am {time} signiert.',
  'earlier-snapshot': 'Zu dieser Zeit wurden Dateien geändert, daher ist dies der Snapshot von {time}.',
  'not-a-snapshot': 'Dies ist kein Snapshot, daher passen geöffnete Dateien vielleicht nicht zusammen.',
  'between-snapshots': 'Dies ist kein Snapshot, daher passen geöffnete Dateien vielleicht nicht zusammen.',
  'snapshot-lacks-saves': 'Dem Snapshot fehlen die letzten Stände dieser Dateien.',
  'changes-erased': 'Änderungen wurden gelöscht, daher können Dateien fehlen, die der Ordner damals hatte.',
  'newest-not-final': 'Die neuesten Änderungen sind hier gespeichert und noch nicht endgültig.',
  'other-entry-then': 'Unter diesem Pfad lag damals etwas anderes. Das heutige hieß {path}.',
  'former-name': 'Es hieß damals {path}.',
  'content-before-writing': '{path} wurde damals gerade geschrieben, daher ist dies der Inhalt davor.',
  'content-unfinished': '{path} wurde damals gerade geschrieben, daher kann dieser Inhalt unfertig sein.',
  'version-foreign': 'Diese Version von {path} kam von außerhalb von wizefs.',
  'metadata-inexact': 'Diese Einträge haben nicht alle Besitzer, Rechte oder Zeiten zurückbekommen.',
  'metadata-not-kept':
    'Zeiten und erweiterte Attribute können abweichen, weil der Platz für Versionen damals voll war.',
  'restored-foreign':
    'Diese Inhalte kamen von außerhalb von wizefs oder waren beschädigt, daher bürgt niemand für sie.',
  'restored-while-written':
    'Diese Dateien wurden damals gerade geschrieben, daher kann ihr Inhalt älter oder unfertig sein.',
  'journal-differs':
    'Eine Datenbank kann ohne ihr Journal vom selben Moment defekt sein. Stellen Sie ihren ganzen Ordner wieder her, bevor Sie sie öffnen.',
  'later-access-undone': 'Spätere Änderungen von Besitzern oder Rechten werden rückgängig gemacht.',
  'changed-since': 'Diese werden nicht wiederhergestellt, weil sie seitdem geändert wurden.',
  'restored-beside': 'Diese kommen unter neuem Namen zurück, weil der alte vergeben ist.',
  'bytes-given-up': 'Dateien, deren jetziger Inhalt endgültig aufgegeben wird, weil er nicht aufbewahrt ist: {count}',
  'undo-inexact': 'Pfade, die sich wegen Änderungen außerhalb von wizefs nicht genau rückgängig machen lassen: {count}',
  'newer-left': 'Neuere Dateien und Ordner, die bleiben: {count}',
  'excluded-left': 'Ausgeschlossene Pfade, die unverändert bleiben: {count}',
  'special-left': 'Pipes, Sockets und Geräte, die bleiben: {count}',
  'stays-for-repair':
    'Versionen, die bleiben, weil auch {path} ihren Inhalt hat oder für eine Reparatur braucht: {count}',
  'saves-not-recorded': 'Die neuesten Stände sind noch nicht aufgezeichnet, daher bleiben ihre Versionen.',
  'stays-in-trash':
    'Inhalte bleiben im Papierkorb oder in Sicherungsdateien. Löschen Sie diese, und wiederholen Sie den Vorgang.',
  'stays-in-deleted-folder':
    'Versionen eines gelöschten Ordners gleichen Namens bleiben. Benennen Sie den jetzigen Ordner kurz um, und wiederholen Sie den Vorgang.',
  'stays-in-deleted-bucket':
    'Ein entfernter Ordner {bucket} wird noch mit seinen Dateien aufbewahrt. Löschen Sie ihn unter Entfernte Ordner.',
  'stays-in-moved-file': 'Versionen verschobener Dateien bleiben, etwa die von {path}.',
  'stays-in-other-file': 'Der Inhalt bleibt, weil auch {path} ihn hat.',
  'stays-in-frozen-copy':
    'Diese Kopie von {bucket} folgt nicht mehr dem Original und behält entfernte Dateien, bis Sie sie löschen.',
  'stays-on-machines': 'Jeder Computer hat eigene Versionen. Löschen Sie sie auch auf diesen.',
  'backup-lacks-change':
    'Der Sicherung fehlt diese Änderung. Eine Wiederherstellung daraus würde sie rückgängig machen.',
  'backup-lacks-log':
    'Der Sicherung fehlt das Ende des Protokolls. Ein wiederhergestelltes Protokoll schiene dem zu widersprechen.',
  'backup-keeps-bucket': 'Die Sicherung behält {bucket} noch {days} Tage.',
  'store-absent': 'Die Sicherung {store} ist nicht angeschlossen und wurde ausgelassen.',
  'old-passphrase-opens-backup': 'Die alte Passphrase öffnet die Sicherung vielleicht noch.',
  'passphrase-not-tested':
    '{bucket} ist verschlüsselt. Sie brauchen auch die Passphrase oder den Wiederherstellungsschlüssel, was hier nicht geprüft wurde.',
  'store-away':
    'Eine Sicherung ist nicht angeschlossen und hat vielleicht noch, was hier gelöscht ist. Sie folgt {days} Tage nach ihrer Rückkehr.',
  'store-keeps-erased': 'Die Sicherung hat vielleicht noch, was hier gelöscht ist.',
  'store-hides-deleted':
    'Der S3-Bucket ist versioniert. Der Anbieter behält Gelöschtes, bis eine Lifecycle-Regel es entfernt.',
  'store-refuses-deletion': 'Die Sicherung verweigert das Löschen, daher bleiben gelöschte Daten dort.',
  'store-full': 'Die Sicherung ist voll.',
  'store-unconditional':
    'Dieser Dienst lässt Überschreiben zu. Zwei Computer, die gleichzeitig schreiben, bemerken das vielleicht nicht.',
  'recovery-beside-backup':
    'Die Wiederherstellungsdatei {path} liegt auf demselben Datenträger wie die Sicherung {folder}. Wer ihn findet, kann alle Ihre Dateien lesen.',
  'store-on-same-disk':
    'Die Sicherung liegt auf derselben Festplatte wie Ihre Dateien, im Arbeitsspeicher oder in einem Container. Sie ginge mit ihnen verloren.',
  'backup-needs-current': '{bucket} bewahrt die aktuellen Versionen weiter auf, weil die Sicherung sie braucht.',
  'store-moved': 'Frühere Wiederherstellungsdateien nennen die alte Adresse der Sicherung.',
  'store-copy-lacks':
    'Dieser Kopie der Sicherung fehlen {bytes} an Versionen und gelöschten Dateien, die nicht auf diesem Computer sind.',
  'store-of-other-root':
    'Wiederholen Sie alle Sperren, Löschungen und entzogenen Tokens, die nur der andere Computer hatte.',
  'ledger-uploaded-again': 'Das Protokoll wird neu hochgeladen.',
  'store-has-unused-objects':
    'Unbenutzte Objekte in der Sicherung können gelöschte Daten enthalten. Sie bleiben {days} Tage.',
  'store-not-taken-over': 'Die Sicherung ist noch nicht übernommen.',
  'store-not-pruned': '{store} ist nicht angeschlossen. Wiederholen Sie dies, wenn sie zurück ist.',
  'unnamed-objects-stay': 'Unbenutzte Objekte bleiben in der Sicherung und können Inhalte dieses Ordners haben.',
  'unnamed-objects-expire': 'Die Sicherung benutzt diese Objekte nicht, daher werden sie in {days} Tagen gelöscht.',
  'versions-only-in-store': '{bytes} an Versionen liegen jetzt nur noch in dieser Sicherung.',
  'versions-overfull': '{bucket} hat mehr Versionen als Platz. Die ältesten werden verworfen, wenn ihre Tage um sind.',
  'differs-from-ledger': '{path} weicht von der Aufzeichnung ab. Der Nachweis zeigt nur den aufgezeichneten Inhalt.',
  'proof-shows-former-path':
    'Wer diesen Nachweis bekommt, sieht den Pfad, unter dem die Datei gespeichert wurde: {path}',
  'witness-missing': 'Der Zeuge {witness} fehlt in diesem Nachweis.',
  'witnesses-unreadable': 'Kein Zeuge wird gefragt.',
  'no-witness-here': 'Noch kein Zeuge bestätigt die Zeit dieses Nachweises, und dieser Computer fragt keinen.',
  'too-few-signatures':
    'Zu wenige Computer haben diesen Nachweis signiert. Erstellen Sie ihn neu, wenn die meisten erreichbar sind.',
  'proof-not-anchored': 'Dieser Nachweis hat keinen Anker, daher lehnt ihn der Schlüssel der Hauptkette vielleicht ab.',
  'main-key-unconfirmed': 'Dies ist der letzte bekannte Schlüssel der Hauptkette, die nicht antwortet.',
  'package-exception': 'Das Paket nennt eine Ausnahme.',
  'package-differs':
    'Der Ordner weicht von seiner Aufzeichnung ab, etwa bei {path}. Das Paket enthält das Aufgezeichnete.',
  'package-not-from-home':
    'Dieser Ordner wird auf {home} geändert. Exportieren Sie ihn dort, um die neuesten Änderungen aufzunehmen.',
  'package-without-trash': 'Die Inhalte des Papierkorbs fehlen.',
  'package-without-journal':
    'Neben dieser Datenbank liegt ein Journal. Exportieren Sie ihren Ordner, um alle Transaktionen aufzunehmen.',
  'package-not-stamped': 'Kein Zeitstempeldienst hat das Paket selbst gestempelt.',
  'package-not-logged':
    'Die anderen Computer haben diesen Export nicht aufgezeichnet, daher signiert ihn dieser allein.',
  'package-undersigned':
    'Zu wenige Zeugen oder Computer haben dieses Paket signiert. Exportieren Sie es neu, wenn sie zurück sind.',
  'risk-accepted': 'Dieser Schritt gibt etwas auf.',
  'hold-unknown': 'Es ist unbekannt, ob ein anderer Computer eine Sperre gesetzt hat.',
  'blocks-given-up': '{machine} hatte endgültige Blöcke bis {highest}. Die nach {kept} werden aufgegeben.',
  'erased-versions-elsewhere': '{machine} kann gelöschte Versionen noch wiederherstellen. Löschen Sie sie auch dort.',
  'machine-not-asked': '{machine} konnte nicht nach alten Versionen gefragt werden, die nur dort liegen.',
  'reader-not-asked': 'Dieser Computer darf nicht fragen, ob {machine} alle Dateien des privaten Ordners {bucket} hat.',
  'repair-after-recovery':
    'Hier fehlen Dateien. Reparieren Sie sie, wenn die anderen wieder beigetreten sind, bevor Sie etwas ändern.',
  'copies-incomplete':
    'Diesem Computer fehlen Dateien dieser Ordner. Lassen Sie die übrigen Computer wieder beitreten, bevor Sie sie übernehmen.',
  'no-home': 'Kein Computer kann {bucket} jetzt ändern. Übernehmen Sie den Ordner auf einem der übrigen.',
  'no-copy': '{bucket} hat jetzt keine Kopie mehr.',
  'backup-left-behind':
    'Die Sicherung dieses Computers bekommt keine Änderungen mehr. Richten Sie auf einem der übrigen eine ein.',
  'last-versions-here': 'Dieser Computer hat vielleicht die letzten Versionen des gelöschten Ordners {bucket}.',
  'returns-to-snapshot':
    '{bucket} kehrt zum letzten Snapshot zurück. Die Probleme von {machine} nennen die späteren Änderungen.',
  'home-lacks-file': 'Auf {machine} fehlt {path}.',
  'address-silent': '{machine} antwortet gerade nicht unter {address}, aber die Adresse ist gespeichert.',
  'shard-still-listed': 'Die Hauptkette führt diesen Shard noch.',
  'back-at-snapshot':
    '{bucket} steht wieder auf dem Snapshot von {time}. Spätere Änderungen dieser Dateien sind rückgängig gemacht und bleiben in ihren Versionen.',
  'not-in-snapshot': 'Der Snapshot konnte einige Dateien nicht erfassen. Sie passen vielleicht nicht zu den anderen.',
  'no-recent-snapshot':
    '{bucket} hat hier keinen neuen Snapshot, daher passen geöffnete Dateien vielleicht nicht zusammen. Der letzte ist von {time}.',
  'rollback-advised':
    'Geöffnete Dateien von {bucket} passen vielleicht nicht zusammen. Stellen Sie den letzten Snapshot des Ordners wieder her.',
  'earlier-contents-saved': 'Die Inhalte, die {bucket} vor den letzten Änderungen hatte, liegen in {folder}.',
  'changed-during-rescue': 'Dateien von {bucket}, die inzwischen geändert wurden, liegen jetzt in {folder}.',
  'store-lacks-metadata': 'Der Sicherung fehlen die Besitzer und Rechte von {bucket}.',
  'rights-inexact': 'Einige Einträge haben nicht alle Besitzer oder Rechte zurückbekommen.',
  'already-foreign': 'Einige Dateien waren schon außerhalb von wizefs geändert oder beschädigt.',
  'access-differs': 'Besitzer oder Rechte dieser Einträge weichen vom letzten Snapshot ab.',
  'access-not-compared': 'Besitzer und Rechte von {bucket} sind nicht mit der Sicherung verglichen.',
  'accounts-missing':
    'Einige Dateien gehören Konten, die es auf diesem Computer nicht gibt. Legen Sie sie mit ihren alten Nummern an.',
  'upload-incomplete': 'Die letzte Sicherung war unvollständig.',
  'settings-invalid': 'Die gesicherten Einstellungen sind ungültig, daher gelten die Vorgaben.',
  'folder-survived': '{bucket} benutzt wieder seinen erhaltenen Ordner {folder}.',
  'folder-not-used': '{folder} wird nicht für {bucket} benutzt. Arbeit dort wird weder aufgezeichnet noch gesichert.',
  'folder-moved': 'Die Dateien von {bucket} liegen jetzt im Datenordner von wizefs.',
  'archive-missing': '{bucket} ist jetzt ein Ordner ohne Passphrase, weil der Sicherung das Archiv fehlt.',
  'newer-than-backup': 'Änderungen in {bucket}, die der Sicherung fehlen: {count}',
  'removed-since-backup': 'Diese wurden seit der Sicherung entfernt und sind noch als Versionen aufbewahrt.',
  'fewer-permissions': '{folder} hat weniger Rechte, weil ein Ordner darüber auf dem alten Computer privat war.',
  'disk-absent': '{bucket} lag auf einer Festplatte unter {folder}, die jetzt nicht angeschlossen ist.',
  'mountpoint-missing': '{bucket} war unter {folder} verbunden, was es hier nicht gibt.',
  'links-leave-trial': 'Diese Verknüpfungen führen aus der Probe hinaus, vielleicht zu echten Dateien.',
  'recovery-file-outdated': 'Ihre Wiederherstellungsdatei nennt eine andere Sicherung. Speichern Sie sie neu.',
  'store-continued':
    'Die Sicherung {name} wird fortgesetzt, wenn ihre Festplatte unter {store} ist und keine neueren Stände hat.',
  'store-needs-key': 'Die Sicherung {name} braucht wieder ihren Zugangsschlüssel.',
  'store-unused': '{store} wird nicht benutzt, weil eine andere Sicherung mindestens so neu ist.',
  'store-may-be-newer': '{store} ist nicht benutzbar und vielleicht neuer.',
  'former-root-kept': 'Das frühere Protokoll und die Schlüssel dieses Computers liegen in {folder}.',
  'tokens-work-again': 'Diese Tokens gelten hier, auch wenn Sie eines nach der letzten Sicherung entzogen haben.',
  'excluded-not-backed-up': 'Ausgeschlossene Dateien, die nicht in der Sicherung sind: {count}',
  'packs-unnamed': 'Die letzte Sicherung wurde nicht fertig, oder diese Kopie davon ist unvollständig.',
  'not-backed-up-yet': 'Dieser Computer wird noch nicht gesichert.',
  'waits-for-others': 'Dieser Computer ändert nichts, bis er sein Protokoll mit den anderen verglichen hat.',
  'box-failed': 'Ein Postfach ist zurzeit nicht nutzbar.',
  'left-out-of-message': 'In dieser Nachricht fehlt etwas.',
  'site-without-index': 'Die Website hat keine index.html, daher zeigt ihre Adresse keine Seite.',
  'site-lacks-private':
    'Diese Dateien werden nicht veröffentlicht, weil ihre Berechtigungen nicht allen das Lesen erlauben.',
  'site-loads-from-others': 'Eine Website darf nur eigene Dateien laden, und diese lädt von anderen Servern.',
  'site-lacks-files': 'Seiten laden Dateien, die der Website fehlen.',
  'site-for-subfolder': 'Seiten laden Dateien, die der Website fehlen, als wäre sie für einen Unterordner gebaut.',
  'redirects-too-large': '_redirects wirkt nicht, weil die Datei größer als {bytes} ist.',
  'redirects-ignored': 'Diese Zeilen von _redirects wirken nicht.',
  'site-too-large': 'Niemand kann dieser Website folgen, weil sie größer als {bytes} ist.',
  'site-too-many-files': 'Niemand kann dieser Website folgen, weil die Liste ihrer Dateien zu lang ist.',
  'receiver-on-other-chain':
    '{name} hat ein anderes Protokoll und kann dies weder sehen noch weitergeben, und Sie können es nicht zurückholen.',
  'old-key-valid': 'Der alte Schlüssel gilt, bis die Änderung endgültig ist.',
  'old-key-spends': 'Der alte Schlüssel kann auf der Hauptkette noch zahlen, bis zum nächsten Anker.',
};
