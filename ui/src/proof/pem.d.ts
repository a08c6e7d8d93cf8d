// The build gives a file of certificates as its text.
declare module '*.pem' {
  const text: string;
  export default text;
}
