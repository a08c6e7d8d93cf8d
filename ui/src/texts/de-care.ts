// The German texts for looking after a node.
import type * as en from './en-care.ts';

export const advice: typeof en.advice = {
  'ledger-damaged':
    'Es werden keine Änderungen angenommen. Löschen Sie nichts, und stellen Sie das Protokoll aus der Sicherung wieder her.',
  'disk-failing': 'Prüfen Sie die Sicherung, und ersetzen Sie die Festplatte.',
  'disk-space': 'Geben Sie Speicherplatz frei.',
  'clock-wrong': 'Stellen Sie die Uhr richtig, am besten mit automatischer Zeitsynchronisation.',
  'keys-exposed': 'Schließen Sie die Schlüssel für andere Benutzer.',
  'keys-damaged': 'Stellen Sie den Schlüssel aus einer Sicherung wieder her, bevor Sie wizefs neu starten.',
  'token-cannot-write':
    'Erlauben Sie seinem Konto das Schreiben im Ordner, geben Sie dem Token ein anderes Konto, oder erstellen Sie ein neues Token.',
  unreadable: 'Weitere Probleme bleiben dadurch unerkannt. Prüfen Sie die Datei, die in den Details steht.',
  'task-failed': 'wizefs versucht es weiter. Die Ursache steht in den Details.',
  'unclean-stop': 'Prüfen Sie Ihre Ordner. Die Meldung endet nach einem Tag.',
  'certificate-expires': 'Erneuern Sie das TLS-Zertifikat.',
  'bucket-broken':
    'Seine Einstellungen, sein Import oder seine Verbindung sind fehlerhaft. Versuchen Sie Automatisch beheben.',
  'bucket-missing': 'Schließen Sie die Festplatte mit diesem Ordner wieder an.',
  'bucket-hangs': 'Prüfen Sie die Festplatte und ihre Verbindung.',
  'not-recording': 'Verbinden oder entsperren Sie den Ordner.',
  'mount-differs': 'Trennen Sie den Ordner, und verbinden Sie ihn neu.',
  'snapshot-incomplete':
    'Schließen Sie Programme, die in den Ordner schreiben, und warten Sie auf den nächsten Snapshot.',
  'bytes-lost': 'Prüfen Sie die betroffenen Dateien, und nehmen Sie die Meldung dann zur Kenntnis.',
  'recovery-differs': 'Spätere Änderungen oder Berechtigungen fehlen. Prüfen Sie die betroffenen Dateien.',
  'files-set-aside': 'Nur dieser Computer hat diese Dateien. Kopieren Sie, was Sie brauchen, in einen Ordner zurück.',
  'stray-files': 'Diese Dateien werden nicht aufgezeichnet. Verschieben Sie sie in den verbundenen Ordner.',
  'restart-needed': 'Starten Sie wizefs neu.',
  'files-differ': 'Öffnen Sie das Prüfergebnis, und reparieren oder übernehmen Sie die Dateien.',
  'files-excluded':
    'War es Absicht, nehmen Sie die Meldung zur Kenntnis. Sonst entfernen Sie das Muster unter Versionierung.',
  'mass-change':
    'War es keine Absicht, stoppen Sie das Programm, machen Sie die Änderungen rückgängig, und prüfen Sie die Dateien.',
  'versions-missing': 'Erhöhen Sie unter Versionierung die Grenze, oder geben Sie Speicherplatz frei.',
  'versions-dropped': 'Erhöhen Sie unter Versionierung die Grenze, oder richten Sie eine Sicherung ein.',
  'versions-damaged': 'Prüfen Sie die Festplatte, und testen Sie die Sicherung.',
  'checks-off': 'Ohne regelmäßige Prüfungen bleiben Schäden unbemerkt.',
  'check-overdue': 'Lassen Sie wizefs laufen, bis die Prüfung fertig ist.',
  'check-failed': 'Beheben Sie die Ursache, die in den Details steht, und prüfen Sie erneut.',
  'replica-damaged': 'Prüfen Sie den Datenträger der Sicherung oder Kopie.',
  'backup-failed': 'Prüfen Sie das Sicherungsziel und die Zugangsdaten, und wählen Sie Jetzt sichern.',
  'backup-behind': 'Schließen Sie das Sicherungsziel an, und sichern Sie.',
  'backup-incomplete': 'Unter Sicherung steht, welche Dateien fehlen.',
  'backup-locked': 'Prüfen Sie die Löschrechte und die Aufbewahrungssperre des Sicherungsziels.',
  'backup-erasing':
    'Wenn niemand diese Löschung angeordnet hat, sperren Sie den Ordner unter Versionen gegen Löschen, und holen Sie die Dateien zurück.',
  'backup-without-recovery': 'Speichern Sie sie jetzt. Ohne sie lässt sich nichts aus der Sicherung wiederherstellen.',
  'backup-unchecked': 'Schließen Sie die Sicherung an, und testen Sie sie.',
  'witness-failed': 'Prüfen Sie die Verbindung, und fragen Sie den Zeugen erneut.',
  'witness-conflict': 'Bewahren Sie den Beleg auf, und fragen Sie den Besitzer des anderen Computers.',
  'anchor-failed': 'Prüfen Sie die Verbindung zur Hauptkette.',
  'mail-failed': 'Prüfen Sie, ob das Postfach erreichbar ist.',
  'chain-stalled': 'Starten Sie die fehlenden Computer, und prüfen Sie deren Festplatten.',
  'node-excluded': 'Prüfen Sie unter Computer, ob dieser noch dazugehört, und starten Sie die anderen.',
  'machine-down': 'Starten Sie diesen Computer, oder entfernen Sie ihn, wenn er endgültig verloren ist.',
  'copy-incomplete': 'Prüfen Sie, ob alle Computer laufen und genug Speicherplatz haben.',
  'notify-failed': 'Korrigieren Sie die Benachrichtigung unten, und senden Sie einen Test.',
  'heartbeat-failed': 'Prüfen Sie die Adresse Ihres Überwachungsdienstes.',
};

export const actions: typeof en.actions = {
  restore: ['Diese Änderungen rückgängig machen'],
  repair: [
    'Reparieren',
    'Diese Dateien in {} bekommen wieder ihren aufgezeichneten Inhalt. Ihr jetziger Inhalt wird vorher gesichert. Neue Dateien von außen bleiben.',
  ],
  accept: ['Änderungen ansehen'],
  verify: ['Jetzt prüfen', 'wizefs vergleicht im Hintergrund jede Datei in {} mit dem Protokoll. Es ändert nichts.'],
  'verify-versions': [
    'Versionen prüfen',
    'wizefs liest alle Versionen von {} und heilt Schäden aus den jetzigen Dateien. Das kann lange dauern.',
  ],
  'verify-ledger': ['Protokoll prüfen', 'wizefs prüft das Protokoll ab dem ersten Block. Es ändert nichts.'],
  'verify-every': ['Prüfungen einschalten', 'wizefs prüft Dateien, Versionen und Protokoll alle {} Tage.'],
  mount: [
    'Aufzeichnung fortsetzen',
    'wizefs verbindet {}, jetzt und bei jedem Start. Ein verschlüsselter Ordner braucht seine Passphrase.',
  ],
  sync: ['Snapshot erstellen', 'wizefs zeichnet alle Änderungen in {} auf und erstellt einen neuen Snapshot.'],
  'keep-versions': [
    'Versionen aufbewahren',
    'Ab jetzt bewahrt wizefs die alten Inhalte von {} auf. Das braucht Platz.',
  ],
  'set-versions': ['Versionierung einstellen'],
  fix: ['Schließen für andere', 'Andere Benutzer dieses Computers können die Schlüssel nicht mehr lesen.'],
  'add-backup': ['Sicherung einrichten'],
  'save-recovery': [
    'Wiederherstellungsdatei speichern',
    'Sie öffnet alle Ihre Sicherungen. Bewahren Sie sie getrennt von diesem Computer und von den Sicherungen auf.',
  ],
  'back-up': ['Jetzt sichern', 'wizefs sendet alles, was den angeschlossenen Sicherungen fehlt.'],
  'check-backup': [
    'Sicherung testen',
    'wizefs liest die Sicherung und lädt neu hoch, was dort beschädigt ist. Ein Anbieter kann das Herunterladen berechnen.',
  ],
  'add-witness': ['Zeugen hinzufügen'],
  'ask-witnesses': ['Jetzt fragen', 'Jeder Zeuge bekommt einen Hash des Protokolls, keine Namen und keine Inhalte.'],
  anchor: ['Jetzt verankern', 'Die Hauptkette bekommt einen Hash dieses Protokolls, keine Namen und keine Inhalte.'],
  'take-over': ['Ordner übernehmen'],
  'test-alerts': ['Test senden', 'wizefs sendet eine Testnachricht.'],
};

export const remedies: typeof en.remedies = {
  byCommand: 'Auf der Kommandozeile',
  undoAim: (name, accounts, time) =>
    `Die Änderungen von ${accounts} in ${name} nach ${time} werden rückgängig gemacht. Dateien, die andere seitdem gespeichert haben, bleiben.`,
  allSince: 'Alle Änderungen seitdem, auch die von anderen',
};

export const alerts: typeof en.alerts = {
  title: 'Benachrichtigungen',
  why: 'wizefs kann Ihnen melden, wenn ein Problem beginnt oder endet. Dann müssen Sie nicht auf diese Seite schauen.',
  none: 'Niemand erfährt von Problemen',
  set: 'Benachrichtigung einrichten',
  change: 'Benachrichtigung ändern',
  how: 'Art der Benachrichtigung',
  ways: { off: 'Keine', push: 'Push-Nachricht', mail: 'E-Mail', command: 'Eigener Befehl' },
  targets: { off: '', push: 'Adresse für Nachrichten', mail: 'E-Mail-Adresse', command: 'Shell-Befehl' },
  examples: {
    off: '',
    push: 'Etwa ein Thema bei ntfy. wizefs sendet den Text mit curl dorthin.',
    mail: 'Dafür braucht dieser Computer ein Programm „mail“, das E-Mails senden kann.',
    command: 'Er bekommt die Nachricht auf der Standardeingabe.',
  },
  heartbeat: 'Adresse für Lebenszeichen (optional)',
  heartbeatWhy:
    'wizefs ruft diese Adresse regelmäßig auf, solange alles in Ordnung ist. Ein Überwachungsdienst bemerkt so einen ausgefallenen Computer.',
  heartbeatIs: 'Lebenszeichen',
  save: 'Speichern',
  test: 'Test senden',
  isSent: 'Der Test ist gesendet. Prüfen Sie, ob er angekommen ist.',
  asOwner: 'Benachrichtigungen anzeigen',
};

export const rescue: typeof en.rescue = {
  file: 'Wiederherstellungsdatei',
  fileWhy: 'Sie haben sie beim Einrichten der Sicherung als wizefs.rescue gespeichert.',
  notAFile: 'Diese Datei ist zu groß für eine Wiederherstellungsdatei',
  elsewhere: 'Die Sicherung liegt jetzt woanders',
  key: 'Die Sicherung liegt in S3',
  why: 'Dieser Computer bekommt alle Ordner mit ihren Versionen. Dann übernimmt er die Sicherung, und der alte Computer kann dort nicht mehr schreiben.',
  begin: 'Wiederherstellen',
  working: (size) => `Wiederherstellung: ${size}`,
  isAway: 'wizefs stellt diesen Computer wieder her',
  staysOn: 'Das läuft weiter, wenn Sie die Seite schließen.',
  starting: 'wizefs startet',
  done: (folders, files) => `Wiederhergestellt. Ordner: ${folders}. Dateien, die zum Protokoll passen: ${files}`,
  asOf: 'Stand der Sicherung:',
  notAll: 'Nicht alles ist zurückgekommen',
  differs:
    'Ordner, die noch auf diesem Computer waren, weichen von der Sicherung ab. Prüfen Sie sie, und reparieren oder übernehmen Sie die Änderungen',
  refused: 'Das Sicherungsziel verweigert den Zugriff',
  lacks: 'Diese Dateien fehlen:',
  gap: 'Spätere Änderungen können fehlen.',
  setAlerts: 'Benachrichtigungen sind nicht in der Sicherung. Richten Sie sie unter Status neu ein.',
  toFolders: 'Meine Ordner zeigen',
  rehearse: 'Wiederherstellung proben',
  rehearseWhy:
    'wizefs stellt alles in einem temporären Ordner wieder her, wie auf einem neuen Computer. Es vergleicht jede Datei mit dem Protokoll und entfernt den Ordner wieder. Ihre Dateien und die Sicherung bleiben unverändert.',
  otherDisk: 'Eine andere Festplatte für den temporären Ordner benutzen',
  place: 'Ordner für die Probe',
  beginRehearsal: 'Proben',
  rehearsed: (folders, files) =>
    `Die Probe ist gelungen. Ordner: ${folders}. Dateien, die zum Protokoll passen: ${files}`,
};

export const picker: typeof en.picker = {
  browse: 'Ordner wählen…',
  home: 'Persönlicher Ordner',
  use: 'Diesen Ordner verwenden',
};
