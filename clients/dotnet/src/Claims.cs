using static CloudLicenses.Interop;
using static CloudLicenses.Native;

namespace CloudLicenses;

/// <summary>What a verified token says.</summary>
public sealed class Claims
{
    internal Claims(ClaimsHandle claims)
    {
        LeaseId = Text(cloudlicenses_claims_lease_id(claims));
        User = Text(cloudlicenses_claims_user(claims));
        Issuer = Text(cloudlicenses_claims_issuer(claims));
        LicenseId = Text(cloudlicenses_claims_license_id(claims));
        ProductId = Text(cloudlicenses_claims_product_id(claims));
        VendorId = Text(cloudlicenses_claims_vendor_id(claims));
        Version = Text(cloudlicenses_claims_version(claims));
        Type = Text(cloudlicenses_claims_type(claims));
        Fingerprint = Text(cloudlicenses_claims_fingerprint(claims));
        Count = cloudlicenses_claims_count(claims);
        Borrowed = cloudlicenses_claims_borrowed(claims) != 0;
        IssuedAt = DateTimeOffset.FromUnixTimeMilliseconds(cloudlicenses_claims_issued_at_ms(claims));
        ExpiresAt = DateTimeOffset.FromUnixTimeMilliseconds(cloudlicenses_claims_expires_at_ms(claims));
        Attributes = TakeAttributes(cloudlicenses_claims_attributes(claims, out AttributesHandle attributes), attributes);
        With = JobPart.TakeAll(cloudlicenses_claims_with(claims, out PartsHandle parts), parts);
    }

    /// <summary>The lease that the token proves.</summary>
    public string LeaseId { get; }

    /// <summary>Who uses the seats.</summary>
    public string User { get; }

    /// <summary>The tenant's URL.</summary>
    public string Issuer { get; }

    /// <summary>The license that the seats are of.</summary>
    public string LicenseId { get; }

    /// <summary>The product that the seats are of.</summary>
    public string ProductId { get; }

    /// <summary>The product's vendor.</summary>
    public string VendorId { get; }

    /// <summary>The version that the checkout named, or empty.</summary>
    public string Version { get; }

    /// <summary>"commit" or "overage".</summary>
    public string Type { get; }

    /// <summary>That of the application which checked the seats out.</summary>
    public string Fingerprint { get; }

    /// <summary>The number of seats.</summary>
    public int Count { get; }

    /// <summary>Whether the seats are borrowed.</summary>
    public bool Borrowed { get; }

    /// <summary>When the token was signed.</summary>
    public DateTimeOffset IssuedAt { get; }

    /// <summary>When the token ends.</summary>
    public DateTimeOffset ExpiresAt { get; }

    /// <summary>The vendor's own data in the license.</summary>
    public IReadOnlyDictionary<string, string> Attributes { get; }

    /// <summary>The further leases of a job.</summary>
    public IReadOnlyList<JobPart> With { get; }
}
