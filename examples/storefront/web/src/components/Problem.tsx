export function Problem({ error }: { error?: { message?: string } }) {
  if (!error) return null;
  return (
    <p role="alert" className="rounded-xl bg-red-100 px-4 py-3 text-red-900">
      {error.message}
    </p>
  );
}
