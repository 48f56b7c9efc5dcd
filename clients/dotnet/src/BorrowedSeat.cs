using static CloudLicenses.Interop;
using static CloudLicenses.Native;

namespace CloudLicenses;

/// <summary>Seats that a file proves to this user's programs without a network. They outlast this object and the program.</summary>
public sealed class BorrowedSeat : IDisposable
{
    private readonly BorrowedHandle handle;

    internal BorrowedSeat(BorrowedHandle handle)
    {
        Id = Text(cloudlicenses_borrowed_id(handle));
        LicenseId = Text(cloudlicenses_borrowed_license_id(handle));
        ProductId = Text(cloudlicenses_borrowed_product_id(handle));
        User = Text(cloudlicenses_borrowed_user(handle));
        Count = cloudlicenses_borrowed_count(handle);
        this.handle = handle;
    }

    /// <summary>The lease's ID at the server.</summary>
    public string Id { get; }

    /// <summary>The license that the seats are of.</summary>
    public string LicenseId { get; }

    /// <summary>The product that the seats are of.</summary>
    public string ProductId { get; }

    /// <summary>Who has borrowed the seats.</summary>
    public string User { get; }

    /// <summary>The number of seats.</summary>
    public int Count { get; }

    /// <summary>The attributes in the seat's token, as of when this object was made or last extended.</summary>
    public IReadOnlyDictionary<string, string> Attributes => TakeAttributes(cloudlicenses_borrowed_attributes(handle, out AttributesHandle copy), copy);

    /// <summary>Proves the seat again: zero once it has expired, is returned or cannot be proved, or its client is disposed.</summary>
    public TimeSpan Remaining => TimeSpan.FromMilliseconds(cloudlicenses_borrowed_remaining_ms(handle));

    /// <summary>Keeps the seat for at least so long from now.</summary>
    public void Extend(TimeSpan duration) => Check(cloudlicenses_borrowed_extend(handle, Seconds(duration)));

    /// <summary>Ends the proof, and then tells the server. After a failure, call it again.</summary>
    public void Return() => Check(cloudlicenses_borrowed_return(handle));

    /// <summary>Frees this object. The seat stays borrowed.</summary>
    public void Dispose() => handle.Dispose();
}
