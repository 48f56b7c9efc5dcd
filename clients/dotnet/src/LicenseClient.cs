using System.Runtime.ExceptionServices;
using static CloudLicenses.Interop;
using static CloudLicenses.Native;

namespace CloudLicenses;

/// <summary>
/// Checks seats out, keeps them by heartbeats and returns them. One for each process is enough, and any thread may use it.
/// It lives until it is disposed or the program ends, whether or not anything refers to it.
/// </summary>
public sealed class LicenseClient : IDisposable
{
    private static readonly HashSet<LicenseClient> Open = [];
    private static bool ending; // guarded by Open

    private readonly object closing = new();
    private readonly Block block = new();
    private readonly bool returnAtExit;
    private bool closed;

    // The C library's own exit handler comes too late: by then a callback could have entered a runtime that is gone.
    static LicenseClient()
    {
        AppDomain.CurrentDomain.ProcessExit += (_, _) => EndAll(crashed: false);
        AppDomain.CurrentDomain.DomainUnload += (_, _) => EndAll(crashed: false);
        AppDomain.CurrentDomain.UnhandledException += (_, unhandled) =>
        {
            if (unhandled.IsTerminating)
            {
                EndAll(crashed: !Block.IsCancellation(unhandled.ExceptionObject));
            }
        };
    }

    /// <summary>Checks the options and starts the thread that sends heartbeats. Sends nothing.</summary>
    /// <exception cref="ConfigException">An option is unusable, or the native library cannot be loaded.</exception>
    public LicenseClient(LicenseClientOptions options)
    {
        if (options == null)
        {
            throw new ArgumentNullException(nameof(options));
        }
        Load();
        using OptionsHandle wishes = cloudlicenses_options_new();
        options.CopyTo(wishes);
        Check(cloudlicenses_client_new(wishes, out ClientHandle handle));
        Handle = handle;
        returnAtExit = options.ReturnAtExit;
        Application = Text(cloudlicenses_client_application(handle));
        lock (Open)
        {
            if (!ending)
            {
                Open.Add(this);
                return;
            }
        }
        handle.Dispose();
        throw new ConfigException("license client: the program is ending");
    }

    /// <summary>The file that the fingerprint is made of.</summary>
    public string Application { get; }

    internal ClientHandle Handle { get; }

    /// <summary>Returns the name of this process's account, which <c>cloudlicenses borrow</c> takes for the user.</summary>
    public static string LoginName()
    {
        Load();
        return Copied(cloudlicenses_login_name);
    }

    /// <summary>Takes seats, and blocks until the answer is definite or the timeout or wait is over.</summary>
    /// <param name="request">What to check out. A seat that this machine has borrowed for it is used first, if it fits.</param>
    /// <param name="cancellation">Ends a wait in the queue. A request without a wait runs to its end once it has started.</param>
    /// <exception cref="RefusedException">The server said no.</exception>
    /// <exception cref="UnfinishedException">No definite answer came in time.</exception>
    /// <exception cref="TokenException">The grant is not signed under the root key.</exception>
    public Lease Checkout(CheckoutRequest request, CancellationToken cancellation = default)
    {
        using RequestHandle wanted = (request ?? throw new ArgumentNullException(nameof(request))).ToNative();
        cancellation.ThrowIfCancellationRequested();
        using CancelerHandle canceler = cloudlicenses_canceler_new();
        cloudlicenses_request_set_canceler(wanted, canceler);
        using CancellationTokenRegistration registration = cancellation.Register(() => cloudlicenses_canceler_cancel(canceler));

        ExceptionDispatchInfo? thrown = null;
        WaitingFunction waiting = (_, place, estimateMillis) =>
        {
            try
            {
                request.OnWaiting?.Invoke(new Waiting(place, estimateMillis));
                return 0;
            }
            catch (Exception exception) // it must not unwind through native frames
            {
                thrown = ExceptionDispatchInfo.Capture(exception);
                return 1;
            }
        };
        cloudlicenses_request_on_waiting(wanted, waiting, IntPtr.Zero);
        IntPtr error = cloudlicenses_checkout(Handle, wanted, out LeaseHandle lease);
        GC.KeepAlive(waiting);
        if (thrown != null)
        {
            cloudlicenses_error_free(error);
            cloudlicenses_lease_set_undelivered(lease); // the seats may have come meanwhile
            lease.Dispose();
            thrown.Throw();
        }
        Check(error, cancellation);
        return new Lease(this, lease);
    }

    /// <summary>Runs <see cref="Checkout"/> on a thread of its own, so that a long wait takes none from the pool.</summary>
    /// <param name="request">What to check out.</param>
    /// <param name="cancellation">Ends the task at once. Seats that are granted after that are returned.</param>
    public async Task<Lease> CheckoutAsync(CheckoutRequest request, CancellationToken cancellation = default)
    {
        Task<Lease> call = Task.Factory.StartNew(
            () => Checkout(request, cancellation), cancellation, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        var canceled = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        using (cancellation.Register(() => canceled.SetResult(true)))
        {
            if (await Task.WhenAny(call, canceled.Task).ConfigureAwait(false) == call)
            {
                return await call.ConfigureAwait(false);
            }
        }
        _ = call.ContinueWith(Abandon, TaskScheduler.Default);
        throw new OperationCanceledException(cancellation);
    }

    /// <summary>Returns a lease by its ID. If it is this client's own, its heartbeats stop.</summary>
    public void Return(string leaseId) => Check(cloudlicenses_return(Handle, Utf8(leaseId, nameof(leaseId))));

    /// <summary>Borrows seats for use without a network, or extends the product's seat if it is borrowed already.</summary>
    /// <param name="request">It cannot wait, or have fallbacks or further products.</param>
    /// <param name="duration">A minute to 30 days.</param>
    public BorrowedSeat Borrow(CheckoutRequest request, TimeSpan duration)
    {
        using RequestHandle wanted = (request ?? throw new ArgumentNullException(nameof(request))).ToNative();
        Check(cloudlicenses_borrow(Handle, wanted, Seconds(duration), out BorrowedHandle seat));
        return new BorrowedSeat(seat);
    }

    /// <summary>Proves the borrowed seat of a product, by default the client's. Sends nothing.</summary>
    /// <exception cref="NotBorrowedException">There is none, or it cannot be proved.</exception>
    public BorrowedSeat GetBorrowed(string? productId = null)
    {
        Check(cloudlicenses_find_borrowed(Handle, Utf8(productId, nameof(productId)), out BorrowedHandle seat));
        return new BorrowedSeat(seat);
    }

    /// <summary>Returns a product's borrowed seat, also one that cannot be proved any more. After a failure, call it again.</summary>
    public void ReturnBorrowed(string? productId = null) =>
        Check(cloudlicenses_return_borrowed(Handle, Utf8(productId, nameof(productId))));

    /// <summary>
    /// Returns all seats but borrowed ones, waiting 3 seconds at most, and ends calls of other threads. While an exception other than a
    /// cancellation is passing or being caught, they are returned as crashed.
    /// </summary>
    public void Dispose()
    {
        if (block.IsLeftByError)
        {
            SetCrashed();
        }
        Close();
    }

    private void SetCrashed()
    {
        lock (closing)
        {
            if (!closed)
            {
                cloudlicenses_client_set_crashed(Handle);
            }
        }
    }

    private void Close()
    {
        lock (closing)
        {
            if (closed)
            {
                return;
            }
            closed = true;
            cloudlicenses_client_close(Handle); // a call that is under way puts off the handle's release
            Lease.SilenceAll(this);
            Handle.Dispose();
        }
        lock (Open)
        {
            Open.Remove(this);
        }
    }

    private static void Abandon(Task<Lease> call)
    {
        // Reading the exception keeps it from being reported as unobserved.
        if (call.Exception == null && !call.IsCanceled)
        {
            call.Result.Abandon();
        }
    }

    private static void EndAll(bool crashed)
    {
        LicenseClient[] clients;
        lock (Open)
        {
            ending = true;
            clients = [.. Open];
        }
        foreach (LicenseClient client in clients)
        {
            if (crashed)
            {
                client.SetCrashed();
            }
            if (client.returnAtExit)
            {
                client.Close();
            }
            else
            {
                Lease.SilenceAll(client);
            }
        }
    }
}
