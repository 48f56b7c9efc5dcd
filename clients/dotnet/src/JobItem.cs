namespace CloudLicenses;

/// <summary>A further product of a checkout.</summary>
/// <param name="productId">The product.</param>
/// <param name="count">Its seats.</param>
/// <param name="version">The version that its license must cover.</param>
public sealed class JobItem(string productId, int count = 1, string? version = null)
{
    /// <summary>The product.</summary>
    public string ProductId { get; } = productId ?? throw new ArgumentNullException(nameof(productId));

    /// <summary>Its seats.</summary>
    public int Count { get; } = count;

    /// <summary>The version that its license must cover.</summary>
    public string? Version { get; } = version;
}
