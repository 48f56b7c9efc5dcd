using System.Runtime.InteropServices;
using System.Text;

namespace CloudLicenses;

/// <summary>Converts values and errors at the border to the C library.</summary>
internal static class Interop
{
    private static readonly UTF8Encoding Strict = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    /// <summary>Loads the C library, or says how to get it.</summary>
    internal static void Load()
    {
        try
        {
            Native.cloudlicenses_version();
        }
        catch (Exception cause) when (cause is DllNotFoundException or BadImageFormatException or EntryPointNotFoundException)
        {
            string advice = RuntimeInformation.IsOSPlatform(OSPlatform.Windows)
                ? "Copy runtimes/win-x64/native/cloudlicenses.dll from the package to the folder of CloudLicenses.Client.dll."
                : "Copy runtimes/linux-x64/native/libcloudlicenses.so from the package to the folder of CloudLicenses.Client.dll, "
                    + "and install libcurl and OpenSSL 3; ldd on that file names what is missing.";
            if (RuntimeInformation.ProcessArchitecture != Architecture.X64)
            {
                advice = $"The package has it for X64, and this process is {RuntimeInformation.ProcessArchitecture}: set PlatformTarget to x64.";
            }
            if (RuntimeInformation.IsOSPlatform(OSPlatform.OSX))
            {
                advice = "It is not available for macOS.";
            }
            throw new ConfigException("license client: cannot load the native library. " + advice, cause);
        }
    }

    /// <summary>Returns a C string. Null becomes "", which means the default.</summary>
    internal static byte[] Utf8(string? text, string name)
    {
        if (text != null && text.Contains('\0'))
        {
            throw new ConfigException($"license client: {name} contains a NUL character");
        }
        try
        {
            return Strict.GetBytes(text + "\0");
        }
        catch (EncoderFallbackException)
        {
            throw new ConfigException($"license client: {name} contains half a surrogate pair");
        }
    }

    /// <summary>Copies a C string, whose owner the caller keeps alive.</summary>
    internal static string Text(IntPtr text)
    {
        int length = 0;
        while (Marshal.ReadByte(text, length) != 0)
        {
            length++;
        }
        var bytes = new byte[length];
        Marshal.Copy(text, bytes, 0, length);
        return Encoding.UTF8.GetString(bytes);
    }

    /// <summary>Returns the whole string of a function that copies as snprintf does.</summary>
    internal static string Copied(Func<byte[], UIntPtr, UIntPtr> copy)
    {
        for (int size = 128; ;)
        {
            var buffer = new byte[size];
            int length = (int)copy(buffer, (UIntPtr)size).ToUInt32();
            if (length < size)
            {
                return Encoding.UTF8.GetString(buffer, 0, length);
            }
            size = 2 * length; // a heartbeat may bring a longer token meanwhile
        }
    }

    /// <summary>Converts and frees the attributes that a function has copied, or throws its error.</summary>
    internal static Dictionary<string, string> TakeAttributes(IntPtr error, AttributesHandle attributes)
    {
        using (attributes)
        {
            Check(error);
            Dictionary<string, string> all = [];
            for (uint i = 0; i < Native.cloudlicenses_attributes_size(attributes).ToUInt32(); i++)
            {
                IntPtr name = Native.cloudlicenses_attributes_name(attributes, new UIntPtr(i));
                all[Text(name)] = Text(Native.cloudlicenses_attributes_get(attributes, name));
            }
            return all;
        }
    }

    // Both round away from 0, which would mean the default.
    internal static long Millis(TimeSpan time) => time.Ticks / TimeSpan.TicksPerMillisecond + Math.Sign(time.Ticks % TimeSpan.TicksPerMillisecond);

    internal static long Seconds(TimeSpan time) => time.Ticks / TimeSpan.TicksPerSecond + Math.Sign(time.Ticks % TimeSpan.TicksPerSecond);

    /// <summary>Throws and frees a function's error, if there is one.</summary>
    internal static void Check(IntPtr error, CancellationToken cancellation = default)
    {
        if (error == IntPtr.Zero)
        {
            return;
        }
        bool canceled = (ErrorKind)Native.cloudlicenses_error_kind(error) == ErrorKind.Canceled;
        LicenseException failure = Take(error);
        throw canceled ? new OperationCanceledException(failure.Message, cancellation) : failure;
    }

    /// <summary>Converts an error and frees it.</summary>
    internal static LicenseException Take(IntPtr error)
    {
        try
        {
            return LicenseException.Of(error);
        }
        finally
        {
            Native.cloudlicenses_error_free(error);
        }
    }
}
