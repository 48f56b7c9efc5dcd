using System.Collections.Concurrent;
using static CloudLicenses.Interop;
using static CloudLicenses.Native;

namespace CloudLicenses;

/// <summary>
/// Seats that are kept by heartbeats until they are returned or lost; the garbage collector never returns them.
/// IDs and counts can change when the lease is regained after an expiry.
/// </summary>
public sealed class Lease : IDisposable
{
    // The leases that the C library may still report, by their handles' addresses.
    private static readonly ConcurrentDictionary<IntPtr, Lease> Watched = new();
    private static readonly LostFunction Reporter = Report;

    private readonly LicenseClient client;
    private readonly LeaseHandle handle;
    private readonly CancellationTokenSource lost = new();
    private readonly object gate = new();
    private readonly Block block = new();
    private bool disposed;
    private LicenseException? loss;

    internal Lease(LicenseClient client, LeaseHandle handle)
    {
        this.client = client;
        this.handle = handle;
        IntPtr address = handle.DangerousGetHandle();
        Watched[address] = this;
        IntPtr error = cloudlicenses_lease_on_lost(handle, Reporter, address);
        if (error != IntPtr.Zero)
        {
            Dispose();
            Check(error);
        }
    }

    /// <summary>The lease's ID at the server.</summary>
    public string Id => Read(cloudlicenses_lease_id);

    /// <summary>The license that the seats are of.</summary>
    public string LicenseId => Read(cloudlicenses_lease_license_id);

    /// <summary>The product that the seats are of, which may be a fallback.</summary>
    public string ProductId => Read(cloudlicenses_lease_product_id);

    /// <summary>Who uses the seats.</summary>
    public string User => Read(cloudlicenses_lease_user);

    /// <summary>"commit" or "overage".</summary>
    public string Type => Read(cloudlicenses_lease_type);

    /// <summary>The signed token, if there is one. It changes with each heartbeat.</summary>
    public string? Token => Read(cloudlicenses_lease_token) is { Length: > 0 } token ? token : null;

    /// <summary>The number of seats.</summary>
    public int Count => cloudlicenses_lease_count(handle);

    /// <summary>How many of them cost extra.</summary>
    public int OverageCount => cloudlicenses_lease_overage_count(handle);

    /// <summary>How many of them another lease of the same user or host holds, where the license shares.</summary>
    public int SharedCount => cloudlicenses_lease_shared_count(handle);

    /// <summary>Whether an earlier request with the same idempotency key was granted this lease.</summary>
    public bool Replayed => cloudlicenses_lease_replayed(handle) != 0;

    /// <summary>Whether a borrowed seat serves this lease. Returning the lease leaves that seat borrowed.</summary>
    public bool Borrowed => cloudlicenses_lease_borrowed(handle) != 0;

    /// <summary>Why the checkout did not use its product's borrowed seat, or null.</summary>
    public string? BorrowedSkipped => Read(cloudlicenses_lease_borrowed_skipped) is { Length: > 0 } text ? text : null;

    /// <summary>When the seats were granted.</summary>
    public DateTimeOffset IssuedAt => DateTimeOffset.FromUnixTimeMilliseconds(cloudlicenses_lease_issued_at_ms(handle));

    /// <summary>When the lease ends without another heartbeat, by the server's clock.</summary>
    public DateTimeOffset ExpiresAt => DateTimeOffset.FromUnixTimeMilliseconds(cloudlicenses_lease_expires_at_ms(handle));

    /// <summary>The license's end as of the latest reply, if that is within 14 days or past.</summary>
    public DateTimeOffset? LicenseEndsAt => Moment(cloudlicenses_lease_license_ends_at_ms(handle));

    /// <summary>The end of that license's grace, after which heartbeats are refused.</summary>
    public DateTimeOffset? GraceEndsAt => Moment(cloudlicenses_lease_grace_ends_at_ms(handle));

    /// <summary>
    /// The first refusal since the last successful heartbeat, or null. It stays after a loss. If it is the server's, the lease
    /// lapses without its grace period.
    /// </summary>
    public LicenseException? Refusal => cloudlicenses_lease_refusal(handle) is var error && error != IntPtr.Zero ? Take(error) : null;

    /// <summary>With a weight, the product whose pool serves the lease; otherwise empty.</summary>
    public string PoolProductId => Read(cloudlicenses_lease_pool_product_id);

    /// <summary>With a weight, how many of the pool's seats the lease takes; otherwise 0. Overage and shared seats count these units.</summary>
    public int Units => cloudlicenses_lease_units(handle);

    /// <summary>A copy of the license's attributes as of the last heartbeat. With a root key they are the token's.</summary>
    public IReadOnlyDictionary<string, string> Attributes => TakeAttributes(cloudlicenses_lease_attributes(handle, out AttributesHandle copy), copy);

    /// <summary>The further leases of a job, in the request's order. They are kept, returned and lost with this one.</summary>
    public IReadOnlyList<JobPart> With => JobPart.TakeAll(cloudlicenses_lease_with(handle, out PartsHandle copy), copy);

    /// <summary>Whether the product may be used: the lease is neither lost, returned nor disposed. Sends nothing.</summary>
    public bool IsHeld
    {
        get
        {
            lock (gate)
            {
                return !disposed && cloudlicenses_lease_held(handle) != 0;
            }
        }
    }

    /// <summary>
    /// Is canceled when the lease is lost, and not when it is returned. Its callbacks run on the thread pool, and may
    /// dispose of the lease or its client.
    /// </summary>
    public CancellationToken Lost => lost.Token;

    /// <summary>Why the lease was lost, or null. It stays readable after <see cref="Dispose"/>.</summary>
    public LicenseException? Loss
    {
        get
        {
            lock (gate)
            {
                NoteLoss();
                return loss;
            }
        }
    }

    /// <summary>Says whether nobody uses the application. An idle lease is lost if somebody waits for its seats.</summary>
    public void SetIdle(bool idle) => Check(cloudlicenses_lease_set_idle(handle, idle ? 1 : 0));

    /// <summary>Returns the seats as <see cref="Dispose"/> does, but throws if that fails. It may then be called again.</summary>
    public void Return()
    {
        lock (gate)
        {
            NoteCrash();
        }
        Check(cloudlicenses_lease_return(handle));
    }

    /// <summary>
    /// Returns the seats, waiting 3 seconds at most. The client goes on trying in the background. While an exception other than a
    /// cancellation is passing or being caught, they are returned as crashed.
    /// </summary>
    public void Dispose()
    {
        lock (gate)
        {
            NoteCrash();
            Silence();
            NoteLoss();
            disposed = true;
        }
        handle.Dispose();
    }

    /// <summary>Disposes of a lease that the program will never get.</summary>
    internal void Abandon()
    {
        cloudlicenses_lease_set_undelivered(handle);
        Dispose();
    }

    /// <summary>After this, the C library calls back for none of the client's leases.</summary>
    internal static void SilenceAll(LicenseClient client)
    {
        foreach (Lease lease in Watched.Values.Where(lease => lease.client == client))
        {
            lock (lease.gate)
            {
                lease.Silence();
            }
        }
    }

    // The C library waits for this in Silence. So it takes no lease's lock, and leaves the application's code to the pool.
    private static void Report(IntPtr address, IntPtr why)
    {
        try
        {
            if (Watched.TryGetValue(address, out Lease? lease))
            {
                ThreadPool.UnsafeQueueUserWorkItem(_ => lease.Announce(), null);
            }
        }
        catch (OutOfMemoryException) // it must not unwind through native frames; IsHeld and Loss still tell
        {
        }
    }

    private void Announce()
    {
        lock (gate)
        {
            Silence();
        }
        lost.Cancel();
    }

    private void Silence()
    {
        if (!disposed)
        {
            cloudlicenses_error_free(cloudlicenses_lease_on_lost(handle, null, IntPtr.Zero));
            Watched.TryRemove(handle.DangerousGetHandle(), out _);
        }
    }

    private void NoteCrash()
    {
        if (!disposed && block.IsLeftByError)
        {
            cloudlicenses_lease_set_undelivered(handle);
        }
    }

    private void NoteLoss()
    {
        if (!disposed && loss == null && cloudlicenses_lease_loss(handle) is var error && error != IntPtr.Zero)
        {
            loss = Take(error);
        }
    }

    private string Read(Func<LeaseHandle, byte[], UIntPtr, UIntPtr> copy) => Copied((buffer, size) => copy(handle, buffer, size));

    private static DateTimeOffset? Moment(long millis) => millis != 0 ? DateTimeOffset.FromUnixTimeMilliseconds(millis) : null;
}
