using System.Reflection;
using static CloudLicenses.Interop;
using static CloudLicenses.Native;

namespace CloudLicenses;

/// <summary>The settings of a <see cref="LicenseClient"/>, which copies them. Null means the default.</summary>
public sealed class LicenseClientOptions
{
    /// <summary>The product of requests that name none.</summary>
    public string? ProductId { get; set; }

    /// <summary>The vendor of requests that name none.</summary>
    public string? VendorId { get; set; }

    /// <summary>The application's version, for requests that name none. Further products do not get it.</summary>
    public string? Version { get; set; }

    /// <summary>The cluster's root key, under which grants, heartbeats and borrowed seats must be signed for <see cref="VendorId"/>.
    /// Build both into the program. Without it, whatever answers at the server's URL is believed.</summary>
    public string? RootKey { get; set; }

    /// <summary>The tenant's URL. Default: LICENSE_SERVER_URL, or else that of the settings file.</summary>
    public string? ServerUrl { get; set; }

    /// <summary>Default: LICENSE_API_KEY, or else that of the settings file.</summary>
    public string? ApiKey { get; set; }

    /// <summary>A settings file, which is used instead of the two variables.</summary>
    public string? ConfigFile { get; set; }

    /// <summary>URLs of nodes that are tried when the server's URL does not answer.</summary>
    public IList<string> Endpoints { get; } = [];

    /// <summary>How long a lease outlasts its TTL while the server is away.</summary>
    public TimeSpan GracePeriod { get; set; }

    /// <summary>Bounds a call with all its retries. Zero means 30 seconds.</summary>
    public TimeSpan Timeout { get; set; }

    /// <summary>Bounds one attempt. Zero means 7 seconds.</summary>
    public TimeSpan AttemptTimeout { get; set; }

    /// <summary>A PEM file of authorities that are trusted instead of the system's.</summary>
    public string? CaFile { get; set; }

    /// <summary>A PEM file with the client's certificate. Default: LICENSE_CLIENT_CERT.</summary>
    public string? ClientCert { get; set; }

    /// <summary>A PEM file with that certificate's key. Default: LICENSE_CLIENT_KEY.</summary>
    public string? ClientKey { get; set; }

    /// <summary>Default: this machine's name.</summary>
    public string? Hostname { get; set; }

    /// <summary>The file that the fingerprint is made of. Default: the entry assembly. A plug-in names its own.</summary>
    public string? Application { get; set; }

    /// <summary>Is sent instead of the computed fingerprint.</summary>
    public string? Fingerprint { get; set; }

    /// <summary>The version of a vendor's library that is built on this one.</summary>
    public string? LibVersion { get; set; }

    /// <summary>Goes before this library's own name in User-Agent.</summary>
    public string? UserAgent { get; set; }

    /// <summary>Where leases are noted for recovery after a crash, and borrowed seats are kept. Default: the user's folders.</summary>
    public string? LeaseDir { get; set; }

    /// <summary>The issuer that verifiers and borrowed seats trust. Default: the server on any port.</summary>
    public string? Issuer { get; set; }

    /// <summary>The keys that they trust without a root key: "kid" and "x" of /.well-known/jwks.json. Default: the server's.</summary>
    public IDictionary<string, string> PinnedKeys { get; } = new Dictionary<string, string>();

    /// <summary>Sends each call by itself. Otherwise concurrent calls share a request.</summary>
    public bool Separate { get; set; }

    /// <summary>
    /// False keeps the seats while the program ends, until it disposes of the client. <see cref="Lease.Lost"/> is not canceled
    /// during that time, so check <see cref="Lease.IsHeld"/>.
    /// </summary>
    public bool ReturnAtExit { get; set; } = true;

    internal void CopyTo(OptionsHandle options)
    {
        if (RootKey?.Length == 0) // which the C library would take for none
        {
            throw new ConfigException("license client: RootKey is empty: want the 43 characters that the vendors' portal shows");
        }
        cloudlicenses_options_set_product_id(options, Utf8(ProductId, nameof(ProductId)));
        cloudlicenses_options_set_vendor_id(options, Utf8(VendorId, nameof(VendorId)));
        cloudlicenses_options_set_version(options, Utf8(Version, nameof(Version)));
        cloudlicenses_options_set_root_key(options, Utf8(RootKey, nameof(RootKey)));
        cloudlicenses_options_set_server_url(options, Utf8(ServerUrl, nameof(ServerUrl)));
        cloudlicenses_options_set_api_key(options, Utf8(ApiKey, nameof(ApiKey)));
        cloudlicenses_options_set_config_file(options, Utf8(ConfigFile, nameof(ConfigFile)));
        cloudlicenses_options_set_ca_file(options, Utf8(CaFile, nameof(CaFile)));
        cloudlicenses_options_set_client_cert(options, Utf8(ClientCert, nameof(ClientCert)));
        cloudlicenses_options_set_client_key(options, Utf8(ClientKey, nameof(ClientKey)));
        cloudlicenses_options_set_hostname(options, Utf8(Hostname, nameof(Hostname)));
        cloudlicenses_options_set_fingerprint(options, Utf8(Fingerprint, nameof(Fingerprint)));
        cloudlicenses_options_set_lib_version(options, Utf8(LibVersion, nameof(LibVersion)));
        cloudlicenses_options_set_lease_dir(options, Utf8(LeaseDir, nameof(LeaseDir)));
        cloudlicenses_options_set_issuer(options, Utf8(Issuer, nameof(Issuer)));
        cloudlicenses_options_set_grace_ms(options, Millis(GracePeriod));
        cloudlicenses_options_set_timeout_ms(options, Millis(Timeout));
        cloudlicenses_options_set_attempt_timeout_ms(options, Millis(AttemptTimeout));
        cloudlicenses_options_set_separate(options, Separate ? 1 : 0);
        cloudlicenses_options_set_return_at_exit(options, ReturnAtExit ? 1 : 0);
        foreach (string endpoint in Endpoints)
        {
            cloudlicenses_options_add_endpoint(options, Utf8(endpoint, nameof(Endpoints)));
        }
        foreach (KeyValuePair<string, string> key in PinnedKeys)
        {
            cloudlicenses_options_pin_key(options, Utf8(key.Key, nameof(PinnedKeys)), Utf8(key.Value, nameof(PinnedKeys)));
        }

        // The C library would take the executable, which is dotnet itself or a stub without the program's code.
        // A single-file program or a native host has no entry assembly on disk, and there the executable is right.
        string? application = string.IsNullOrEmpty(Application) ? Assembly.GetEntryAssembly()?.Location : Application;
        cloudlicenses_options_set_application(options, Utf8(application, nameof(Application)));

        string agent = $"{UserAgent} cloudlicenses-dotnet/{typeof(LicenseClient).Assembly.GetName().Version?.ToString(3)}";
        cloudlicenses_options_set_user_agent(options, Utf8(agent.TrimStart(), nameof(UserAgent)));
    }
}
