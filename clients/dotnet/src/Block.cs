using System.Runtime.InteropServices;

namespace CloudLicenses;

/// <summary>
/// The block in which an object was made. In an async method, <c>using</c> disposes before anybody knows that an exception is
/// unhandled, so the disposal itself must see the exception.
/// </summary>
internal sealed class Block
{
    private static long errors; // that all threads have thrown

    [ThreadStatic]
    private static long latest; // the number of this thread's last error

    private readonly long before = Interlocked.Read(ref errors);

    // A cancellation leaves the number as it is: a finally may swallow it while the error goes on.
    static Block() => AppDomain.CurrentDomain.FirstChanceException +=
        (_, thrown) => latest = IsCancellation(thrown.Exception) ? latest : Interlocked.Increment(ref errors);

    /// <summary>Whether this thread is in a <c>finally</c> or <c>catch</c> for an exception, and has thrown an error since.</summary>
    internal bool IsLeftByError => latest > before && IsHandlingException();

    internal static bool IsCancellation(object? exception) => exception switch
    {
        AggregateException { InnerExceptions.Count: > 0 } several => several.InnerExceptions.All(IsCancellation),
        _ => exception is OperationCanceledException canceled && !IsTimeout(canceled),
    };

    // HttpClient reports its timeout as a cancellation with this cause.
    private static bool IsTimeout(Exception? cause) => cause != null && (cause is TimeoutException || IsTimeout(cause.InnerException));

    private static bool IsHandlingException()
    {
        try
        {
#pragma warning disable CS0618 // .NET Standard has nothing else that tells
            return Marshal.GetExceptionCode() != 0;
#pragma warning restore CS0618
        }
        catch (Exception cause) when (cause is NotSupportedException or NotImplementedException) // not every runtime has it
        {
            return false;
        }
    }
}
