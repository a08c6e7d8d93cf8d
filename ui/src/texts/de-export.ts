// The German texts about packages of evidence. They are a part of de.ts.
import type * as en from './en-export.ts';

export const evidence: typeof en.evidence = {
  title: 'Als Beweismittel exportieren',
  explained: (name) =>
    `Sie erhalten ein Zip-Archiv mit den Dateien von ${name}, ihrem Verlauf und einem Bericht zum Drucken. Jeder kann es ohne wizefs prüfen.`,
  asOf: (time) => `Es enthält die Dateien mit dem Stand vom ${time}.`,
  part: 'Nur ein Export des ganzen Ordners beweist, dass nichts weggelassen wurde.',
  plain: 'Der Ordner ist verschlüsselt, aber das Paket enthält seine Namen und Inhalte im Klartext.',
  noWitness: 'Kein Zeuge bestätigt die Zeit, also muss der Empfänger Ihrer Uhr glauben.',
  witnessesFail: 'Ihre Zeugen haben die letzte Anfrage nicht bestätigt, also bleibt die Zeit vielleicht unbestätigt.',
  asked: (names) => `Der Export bittet ${names}, die Zeit zu bestätigen.`,
  encrypt: 'Mit einer Passphrase verschlüsseln',
  encryptText:
    'Namen und Größen bleiben lesbar. Eine zufällige Passphrase ist am besten, weil das Zip-Format schnelles Raten erlaubt. Der Empfänger braucht ein Programm wie 7-Zip.',
  tooLong: 'Das ist zu lang. Programme zum Entpacken nehmen höchstens 99 Bytes an',
  now: 'Exportieren',
  working: 'Die Dateien werden durchgesehen',
  withTrash: 'Auch die Inhalte der Dateien im Papierkorb exportieren',
  partial: 'Ohne sie exportieren',
  partialText:
    'Sie können die Dateien weglassen, deren Inhalt nicht verfügbar ist. Das Paket nennt sie, und seine Prüfung sagt, dass sie fehlen.',
  saving: 'Das Paket wird gespeichert',
  begun: 'Das Paket ist gespeichert',
  begunPartial: 'Das Paket ist gespeichert, ohne einige Dateien',
  keepPassphrase: 'Kopieren Sie die Passphrase jetzt, und senden Sie sie getrennt vom Paket:',
  recipient: 'Für den Empfänger',
  keyText:
    'Er braucht den Schlüssel Ihres Protokolls, der zeigt, dass das Paket von Ihnen kommt. Geben Sie ihn auf einem anderen Weg weiter als das Paket.',
  saveKey: 'Schlüssel speichern',
  copyKey: 'Schlüssel kopieren',
  checkText:
    'Er legt das Archiv und den Schlüssel auf der Seite ab, die Nachweise prüft. Sie braucht kein Netz. Er sollte seine eigene Kopie davon verwenden.',
  saveChecker: 'Diese Seite speichern',
};
