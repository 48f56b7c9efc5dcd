using System.Runtime.InteropServices;

namespace CloudLicenses;

/// <summary>A handle of the C library. It is freed only after the calls that are using it.</summary>
internal abstract class Handle(Action<IntPtr> free) : SafeHandle(IntPtr.Zero, ownsHandle: true)
{
    public override bool IsInvalid => handle == IntPtr.Zero;

    protected override bool ReleaseHandle()
    {
        free(handle);
        return true;
    }
}

internal sealed class OptionsHandle() : Handle(Native.cloudlicenses_options_free);

internal sealed class ClientHandle() : Handle(Native.cloudlicenses_client_free);

internal sealed class RequestHandle() : Handle(Native.cloudlicenses_request_free);

internal sealed class CancelerHandle() : Handle(Native.cloudlicenses_canceler_free);

internal sealed class LeaseHandle() : Handle(Native.cloudlicenses_lease_free);

internal sealed class BorrowedHandle() : Handle(Native.cloudlicenses_borrowed_free);

internal sealed class VerifierHandle() : Handle(Native.cloudlicenses_verifier_free);

internal sealed class ClaimsHandle() : Handle(Native.cloudlicenses_claims_free);

internal sealed class AttributesHandle() : Handle(Native.cloudlicenses_attributes_free);

internal sealed class PartsHandle() : Handle(Native.cloudlicenses_parts_free);
