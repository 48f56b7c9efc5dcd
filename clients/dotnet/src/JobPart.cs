using static CloudLicenses.Interop;
using static CloudLicenses.Native;

namespace CloudLicenses;

/// <summary>A further lease of a job, as it was when it was read.</summary>
public sealed class JobPart
{
    private JobPart(PartsHandle parts, UIntPtr index)
    {
        LeaseId = Text(cloudlicenses_parts_lease_id(parts, index));
        ProductId = Text(cloudlicenses_parts_product_id(parts, index));
        LicenseId = Text(cloudlicenses_parts_license_id(parts, index));
        Count = cloudlicenses_parts_count(parts, index);
        OverageCount = cloudlicenses_parts_overage_count(parts, index);
        VendorId = Text(cloudlicenses_parts_vendor_id(parts, index));
        Version = Text(cloudlicenses_parts_version(parts, index));
        Attributes = TakeAttributes(cloudlicenses_parts_attributes(parts, index, out AttributesHandle attributes), attributes);
    }

    /// <summary>The lease's ID at the server.</summary>
    public string LeaseId { get; }

    /// <summary>The product that the seats are of.</summary>
    public string ProductId { get; }

    /// <summary>The license that the seats are of.</summary>
    public string LicenseId { get; }

    /// <summary>The number of seats.</summary>
    public int Count { get; }

    /// <summary>How many of them cost extra. Only a <see cref="Lease"/> has it.</summary>
    public int OverageCount { get; }

    /// <summary>The product's vendor. Only <see cref="Claims"/> have it.</summary>
    public string VendorId { get; }

    /// <summary>The version that the checkout named, or empty. Only <see cref="Claims"/> have it.</summary>
    public string Version { get; }

    /// <summary>The vendor's own data in the license.</summary>
    public IReadOnlyDictionary<string, string> Attributes { get; }

    /// <summary>Converts and frees the parts that a function has copied, or throws its error.</summary>
    internal static JobPart[] TakeAll(IntPtr error, PartsHandle parts)
    {
        using (parts)
        {
            Check(error);
            var all = new JobPart[cloudlicenses_parts_size(parts).ToUInt32()];
            for (uint i = 0; i < all.Length; i++)
            {
                all[i] = new JobPart(parts, new UIntPtr(i));
            }
            return all;
        }
    }
}
