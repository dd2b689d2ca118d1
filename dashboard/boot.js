// A browser never retries a module whose download was interrupted, so the page is loaded again.
import('./main.js').then(
  () => sessionStorage.removeItem('reloads'),
  error => {
    const reloads = Number(sessionStorage.getItem('reloads'));
    sessionStorage.setItem('reloads', String(reloads + 1));
    if (reloads < 5) location.reload();
    else document.body.textContent = `The dashboard cannot be loaded: ${error.message}`;
  },
);
