/** With `isNew`, a password manager offers to generate one. The limits are those of the API. */
export function PasswordField({ label, isNew }: { label: string; isNew: boolean }) {
  return (
    <label>
      {label}
      <input
        name="password"
        type="password"
        autoComplete={isNew ? 'new-password' : 'current-password'}
        minLength={8}
        maxLength={256}
        required
        className="field"
      />
    </label>
  );
}
