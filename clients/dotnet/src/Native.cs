using System.Runtime.InteropServices;

// A plug-in's copy is beside this assembly, not beside its host. The current folder is never searched.
[assembly: DefaultDllImportSearchPaths(DllImportSearchPath.AssemblyDirectory | DllImportSearchPath.SafeDirectories)]

namespace CloudLicenses;

/// <summary>The functions of cloudlicenses.h, which documents them.</summary>
internal static class Native
{
    private const string Library = "cloudlicenses";
    private const CallingConvention Cdecl = CallingConvention.Cdecl;

    [UnmanagedFunctionPointer(Cdecl)]
    internal delegate int WaitingFunction(IntPtr context, int place, long estimatedWaitMillis);

    [UnmanagedFunctionPointer(Cdecl)]
    internal delegate void LostFunction(IntPtr context, IntPtr why);

    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern UIntPtr cloudlicenses_login_name([Out] byte[] buffer, UIntPtr size);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern IntPtr cloudlicenses_version();

    // Errors
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern int cloudlicenses_error_kind(IntPtr error);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern int cloudlicenses_error_status(IntPtr error);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern int cloudlicenses_error_retryable(IntPtr error);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern int cloudlicenses_error_unknown(IntPtr error);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern IntPtr cloudlicenses_error_message(IntPtr error);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern IntPtr cloudlicenses_error_code(IntPtr error);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern IntPtr cloudlicenses_error_detail(IntPtr error);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern IntPtr cloudlicenses_error_request_id(IntPtr error);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern IntPtr cloudlicenses_error_seats_url(IntPtr error);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern IntPtr cloudlicenses_error_layer(IntPtr error);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern IntPtr cloudlicenses_error_product_id(IntPtr error);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern IntPtr cloudlicenses_error_idempotency_key(IntPtr error);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern long cloudlicenses_error_retry_after_ms(IntPtr error);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern void cloudlicenses_error_free(IntPtr error);

    // Options
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern OptionsHandle cloudlicenses_options_new();
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern void cloudlicenses_options_free(IntPtr options);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern void cloudlicenses_options_set_server_url(OptionsHandle options, byte[] text);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern void cloudlicenses_options_set_api_key(OptionsHandle options, byte[] text);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern void cloudlicenses_options_set_config_file(OptionsHandle options, byte[] text);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern void cloudlicenses_options_set_product_id(OptionsHandle options, byte[] text);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern void cloudlicenses_options_set_vendor_id(OptionsHandle options, byte[] text);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern void cloudlicenses_options_set_version(OptionsHandle options, byte[] text);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern void cloudlicenses_options_set_root_key(OptionsHandle options, byte[] text);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern void cloudlicenses_options_set_ca_file(OptionsHandle options, byte[] text);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern void cloudlicenses_options_set_client_cert(OptionsHandle options, byte[] text);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern void cloudlicenses_options_set_client_key(OptionsHandle options, byte[] text);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern void cloudlicenses_options_set_hostname(OptionsHandle options, byte[] text);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern void cloudlicenses_options_set_lib_version(OptionsHandle options, byte[] text);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern void cloudlicenses_options_set_user_agent(OptionsHandle options, byte[] text);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern void cloudlicenses_options_set_application(OptionsHandle options, byte[] text);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern void cloudlicenses_options_set_fingerprint(OptionsHandle options, byte[] text);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern void cloudlicenses_options_set_lease_dir(OptionsHandle options, byte[] text);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern void cloudlicenses_options_set_issuer(OptionsHandle options, byte[] text);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern void cloudlicenses_options_add_endpoint(OptionsHandle options, byte[] url);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern void cloudlicenses_options_pin_key(OptionsHandle options, byte[] keyId, byte[] publicKey);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern void cloudlicenses_options_set_grace_ms(OptionsHandle options, long ms);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern void cloudlicenses_options_set_timeout_ms(OptionsHandle options, long ms);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern void cloudlicenses_options_set_attempt_timeout_ms(OptionsHandle options, long ms);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern void cloudlicenses_options_set_separate(OptionsHandle options, int separate);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern void cloudlicenses_options_set_return_at_exit(OptionsHandle options, int returns);

    // Clients
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern IntPtr cloudlicenses_client_new(OptionsHandle options, out ClientHandle client);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern IntPtr cloudlicenses_client_application(ClientHandle client);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern void cloudlicenses_client_close(ClientHandle client);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern void cloudlicenses_client_set_crashed(ClientHandle client);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern void cloudlicenses_client_free(IntPtr client);

    // Requests
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern RequestHandle cloudlicenses_request_new(byte[] user);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern void cloudlicenses_request_free(IntPtr request);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern void cloudlicenses_request_set_product_id(RequestHandle request, byte[] text);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern void cloudlicenses_request_set_vendor_id(RequestHandle request, byte[] text);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern void cloudlicenses_request_set_version(RequestHandle request, byte[] text);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern void cloudlicenses_request_set_metadata(RequestHandle request, byte[] text);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern void cloudlicenses_request_set_idempotency_key(RequestHandle request, byte[] text);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern void cloudlicenses_request_set_project(RequestHandle request, byte[] text);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern void cloudlicenses_request_add_fallback(RequestHandle request, byte[] id);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern void cloudlicenses_request_add_with(RequestHandle request, byte[] productId, int count, byte[] version);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern void cloudlicenses_request_set_count(RequestHandle request, int count);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern void cloudlicenses_request_set_ttl_seconds(RequestHandle request, long seconds);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern void cloudlicenses_request_set_allow_overage(RequestHandle request, int allow);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern void cloudlicenses_request_set_token(RequestHandle request, int token);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern void cloudlicenses_request_set_no_borrowed(RequestHandle request, int noBorrowed);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern void cloudlicenses_request_set_wait_ms(RequestHandle request, long ms);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern void cloudlicenses_request_set_canceler(RequestHandle request, CancelerHandle canceler);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern void cloudlicenses_request_on_waiting(RequestHandle request, WaitingFunction waiting, IntPtr context);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern CancelerHandle cloudlicenses_canceler_new();
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern void cloudlicenses_canceler_cancel(CancelerHandle canceler);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern void cloudlicenses_canceler_free(IntPtr canceler);

    // Leases
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern IntPtr cloudlicenses_checkout(ClientHandle client, RequestHandle request, out LeaseHandle lease);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern IntPtr cloudlicenses_return(ClientHandle client, byte[] leaseId);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern UIntPtr cloudlicenses_lease_id(LeaseHandle lease, [Out] byte[] buffer, UIntPtr size);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern UIntPtr cloudlicenses_lease_license_id(LeaseHandle lease, [Out] byte[] buffer, UIntPtr size);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern UIntPtr cloudlicenses_lease_product_id(LeaseHandle lease, [Out] byte[] buffer, UIntPtr size);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern UIntPtr cloudlicenses_lease_user(LeaseHandle lease, [Out] byte[] buffer, UIntPtr size);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern UIntPtr cloudlicenses_lease_type(LeaseHandle lease, [Out] byte[] buffer, UIntPtr size);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern UIntPtr cloudlicenses_lease_token(LeaseHandle lease, [Out] byte[] buffer, UIntPtr size);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern int cloudlicenses_lease_count(LeaseHandle lease);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern int cloudlicenses_lease_overage_count(LeaseHandle lease);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern int cloudlicenses_lease_shared_count(LeaseHandle lease);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern int cloudlicenses_lease_replayed(LeaseHandle lease);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern int cloudlicenses_lease_borrowed(LeaseHandle lease);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern UIntPtr cloudlicenses_lease_pool_product_id(LeaseHandle lease, [Out] byte[] buffer, UIntPtr size);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern int cloudlicenses_lease_units(LeaseHandle lease);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern IntPtr cloudlicenses_lease_attributes(LeaseHandle lease, out AttributesHandle attributes);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern IntPtr cloudlicenses_lease_with(LeaseHandle lease, out PartsHandle parts);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern UIntPtr cloudlicenses_lease_borrowed_skipped(LeaseHandle lease, [Out] byte[] buffer, UIntPtr size);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern long cloudlicenses_lease_issued_at_ms(LeaseHandle lease);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern long cloudlicenses_lease_expires_at_ms(LeaseHandle lease);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern long cloudlicenses_lease_license_ends_at_ms(LeaseHandle lease);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern long cloudlicenses_lease_grace_ends_at_ms(LeaseHandle lease);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern IntPtr cloudlicenses_lease_refusal(LeaseHandle lease);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern int cloudlicenses_lease_held(LeaseHandle lease);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern IntPtr cloudlicenses_lease_loss(LeaseHandle lease);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern IntPtr cloudlicenses_lease_set_idle(LeaseHandle lease, int idle);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern IntPtr cloudlicenses_lease_on_lost(LeaseHandle lease, LostFunction? lost, IntPtr context);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern void cloudlicenses_lease_set_undelivered(LeaseHandle lease);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern IntPtr cloudlicenses_lease_return(LeaseHandle lease);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern void cloudlicenses_lease_free(IntPtr lease);

    // Borrowed seats
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern IntPtr cloudlicenses_borrow(ClientHandle client, RequestHandle request, long seconds, out BorrowedHandle seat);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern IntPtr cloudlicenses_find_borrowed(ClientHandle client, byte[] productId, out BorrowedHandle seat);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern IntPtr cloudlicenses_return_borrowed(ClientHandle client, byte[] productId);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern IntPtr cloudlicenses_borrowed_id(BorrowedHandle seat);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern IntPtr cloudlicenses_borrowed_license_id(BorrowedHandle seat);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern IntPtr cloudlicenses_borrowed_product_id(BorrowedHandle seat);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern IntPtr cloudlicenses_borrowed_user(BorrowedHandle seat);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern int cloudlicenses_borrowed_count(BorrowedHandle seat);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern IntPtr cloudlicenses_borrowed_attributes(BorrowedHandle seat, out AttributesHandle attributes);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern long cloudlicenses_borrowed_remaining_ms(BorrowedHandle seat);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern IntPtr cloudlicenses_borrowed_extend(BorrowedHandle seat, long seconds);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern IntPtr cloudlicenses_borrowed_return(BorrowedHandle seat);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern void cloudlicenses_borrowed_free(IntPtr seat);

    // Tokens
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern IntPtr cloudlicenses_verifier_new(ClientHandle client, byte[] issuer, out VerifierHandle verifier);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern IntPtr cloudlicenses_verifier_with_root_key(byte[] rootKey, byte[] vendorId, byte[] issuer, out VerifierHandle verifier);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern IntPtr cloudlicenses_verifier_pin_key(VerifierHandle verifier, byte[] keyId, byte[] publicKey);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern IntPtr cloudlicenses_verifier_set_leeway_ms(VerifierHandle verifier, long ms);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern void cloudlicenses_verifier_free(IntPtr verifier);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern IntPtr cloudlicenses_verify(VerifierHandle verifier, byte[] token, out ClaimsHandle claims);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern IntPtr cloudlicenses_claims_lease_id(ClaimsHandle claims);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern IntPtr cloudlicenses_claims_user(ClaimsHandle claims);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern IntPtr cloudlicenses_claims_issuer(ClaimsHandle claims);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern IntPtr cloudlicenses_claims_license_id(ClaimsHandle claims);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern IntPtr cloudlicenses_claims_product_id(ClaimsHandle claims);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern IntPtr cloudlicenses_claims_vendor_id(ClaimsHandle claims);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern IntPtr cloudlicenses_claims_version(ClaimsHandle claims);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern IntPtr cloudlicenses_claims_type(ClaimsHandle claims);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern IntPtr cloudlicenses_claims_fingerprint(ClaimsHandle claims);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern int cloudlicenses_claims_count(ClaimsHandle claims);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern int cloudlicenses_claims_borrowed(ClaimsHandle claims);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern long cloudlicenses_claims_issued_at_ms(ClaimsHandle claims);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern long cloudlicenses_claims_expires_at_ms(ClaimsHandle claims);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern IntPtr cloudlicenses_claims_attributes(ClaimsHandle claims, out AttributesHandle attributes);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern IntPtr cloudlicenses_claims_with(ClaimsHandle claims, out PartsHandle parts);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern void cloudlicenses_claims_free(IntPtr claims);

    // Attributes, and the further leases of a job
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern IntPtr cloudlicenses_attributes_get(AttributesHandle attributes, IntPtr name);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern UIntPtr cloudlicenses_attributes_size(AttributesHandle attributes);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern IntPtr cloudlicenses_attributes_name(AttributesHandle attributes, UIntPtr index);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern void cloudlicenses_attributes_free(IntPtr attributes);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern UIntPtr cloudlicenses_parts_size(PartsHandle parts);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern IntPtr cloudlicenses_parts_lease_id(PartsHandle parts, UIntPtr index);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern IntPtr cloudlicenses_parts_product_id(PartsHandle parts, UIntPtr index);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern IntPtr cloudlicenses_parts_license_id(PartsHandle parts, UIntPtr index);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern int cloudlicenses_parts_count(PartsHandle parts, UIntPtr index);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern int cloudlicenses_parts_overage_count(PartsHandle parts, UIntPtr index);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern IntPtr cloudlicenses_parts_vendor_id(PartsHandle parts, UIntPtr index);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern IntPtr cloudlicenses_parts_version(PartsHandle parts, UIntPtr index);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern IntPtr cloudlicenses_parts_attributes(PartsHandle parts, UIntPtr index, out AttributesHandle attributes);
    [DllImport(Library, CallingConvention = Cdecl)]
    internal static extern void cloudlicenses_parts_free(IntPtr parts);
}
