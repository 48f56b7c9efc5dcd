// What the binding adds to the C library. The rest is in clients/conformance.
using System.Diagnostics;
using System.Runtime.CompilerServices;
using CloudLicenses;

internal static class Tests
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    private static readonly Func<Server, Task>[] All =
    [
        CollectionKeepsSeatsAndCallbacks, CollectionInTheQueue, DisposeFromTheLoss, DisposeFromTheQueue, ExceptionFromTheQueue,
        CancelingAWait, CancelingReturnsALateGrant, DisposedLease, Strings, FingerprintOfTheEntryAssembly, ExitFromACallback, MissingLibrary,
        AnErrorThatLeavesUsingIsACrash, CancellationsAndCaughtErrorsAreNone, UnhandledInsideUsing, UnhandledWithOwnReturn,
        AnHttpTimeoutIsACrash, ASwallowedCancellationHidesNoError, ReturnSeesAPassingError,
    ];

    private static async Task<int> Main(string[] arguments)
    {
        if (arguments is [string url, string folder, string end])
        {
            return Child(url, folder, end);
        }
        int failures = 0;
        foreach (Func<Server, Task> test in All)
        {
            using var server = new Server();
            try
            {
                await Task.Run(() => test(server)).WaitAsync(Patience);
            }
            catch (Exception error)
            {
                failures++;
                Console.WriteLine($"FAIL {test.Method.Name}: {error}");
            }
        }
        Console.WriteLine($"{All.Length - failures} of {All.Length} tests passed");
        return failures == 0 ? 0 : 1;
    }

    private static async Task CollectionKeepsSeatsAndCallbacks(Server server)
    {
        var lost = new TaskCompletionSource();
        CheckOutAndForget(server, lost);
        Collect();
        int before = server.Count("heartbeat");
        await Until(() => server.Count("heartbeat") > before);
        Equal(0, server.Count("return"));
        server.Released = true;
        await lost.Task;
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static void CheckOutAndForget(Server server, TaskCompletionSource lost) =>
        server.Connect().Checkout(new("alice")).Lost.Register(lost.SetResult);

    private static async Task CollectionInTheQueue(Server server)
    {
        using LicenseClient client = server.Connect();
        using var stop = new CancellationTokenSource();
        int calls = 0;
        CheckoutRequest request = Queued(waiting =>
        {
            Equal((3, TimeSpan.FromSeconds(90)), (waiting.Place, waiting.Estimate));
            Collect();
            if (++calls == 2)
            {
                stop.Cancel();
            }
        });
        await Throws<OperationCanceledException>(() => client.Checkout(request, stop.Token));
        Equal(2, calls);
    }

    private static async Task DisposeFromTheLoss(Server server)
    {
        LicenseClient client = server.Connect();
        Lease lease = await client.CheckoutAsync(new("alice"));
        var done = new TaskCompletionSource();
        lease.Lost.Register(() =>
        {
            lease.Dispose();
            client.Dispose();
            Collect();
            done.SetResult();
        });
        server.Released = true;
        await done.Task;
        Equal(typeof(LeaseReleasedException), lease.Loss?.GetType());
    }

    private static async Task DisposeFromTheQueue(Server server)
    {
        LicenseClient client = server.Connect();
        await Throws<ConfigException>(() => client.Checkout(Queued(_ => client.Dispose())));
        Equal(1, server.Count("leave"));
        await Throws<ObjectDisposedException>(() => client.Checkout(new("alice")));
    }

    private static async Task ExceptionFromTheQueue(Server server)
    {
        using LicenseClient client = server.Connect();
        var own = new FormatException();
        Equal(own, await Throws<FormatException>(() => client.Checkout(Queued(_ => throw own))));
        await Until(() => server.Count("leave") == 1);
    }

    private static async Task CancelingAWait(Server server)
    {
        using LicenseClient client = server.Connect();
        using var stop = new CancellationTokenSource();
        var queued = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Task<Lease> call = client.CheckoutAsync(Queued(_ => queued.TrySetResult()), stop.Token);
        await queued.Task;
        stop.Cancel();
        Equal(stop.Token, (await Throws<OperationCanceledException>(() => call.GetAwaiter().GetResult())).CancellationToken);
        Equal(true, call.IsCanceled);
        await Until(() => server.Count("leave") == 1);
    }

    private static async Task CancelingReturnsALateGrant(Server server)
    {
        using LicenseClient client = server.Connect();
        using var stop = new CancellationTokenSource();
        var grant = new TaskCompletionSource();
        server.Grants = grant.Task;
        Task<Lease> call = client.CheckoutAsync(new("alice"), stop.Token);
        await Until(() => server.Count("checkout") > 0);
        stop.Cancel();
        await Throws<OperationCanceledException>(() => call.GetAwaiter().GetResult());
        grant.SetResult();
        await Until(() => server.Count("crash") == 1);
    }

    private static async Task DisposedLease(Server server)
    {
        using LicenseClient client = server.Connect();
        Lease lease = client.Checkout(new("alice"));
        Equal(true, lease.IsHeld);
        lease.Dispose();
        lease.Dispose();
        await Until(() => server.Count("return") == 1);
        Equal((false, false, null), (lease.IsHeld, lease.Lost.IsCancellationRequested, lease.Loss));
        await Throws<ObjectDisposedException>(() => lease.Id);
    }

    private static async Task Strings(Server server)
    {
        using LicenseClient client = server.Connect();
        string user = "Zoë 😀 " + new string('語', 60);
        Equal(user, client.Checkout(new(user)).User);
        Equal("license client: User contains a NUL character", (await Throws<ConfigException>(() => client.Checkout(new("a\0b")))).Message);
        Equal("license client: User contains half a surrogate pair", (await Throws<ConfigException>(() => client.Checkout(new("\ud83d")))).Message);
        await Throws<TokenException>(() => new TokenVerifier(client).Verify("a\0b"));
    }

    private static Task FingerprintOfTheEntryAssembly(Server server)
    {
        using LicenseClient client = server.Connect();
        Equal("Test.dll", Path.GetFileName(client.Application));
        return Task.CompletedTask;
    }

    private static async Task ExitFromACallback(Server server)
    {
        Equal((7, ""), await RunChild(server, withLibrary: true));
        Equal((1, 1), (server.Count("return"), server.Count("leave")));
    }

    private static async Task MissingLibrary(Server server)
    {
        (int code, string output) = await RunChild(server, withLibrary: false);
        Equal((1, "license client: cannot load the native library. Copy runtimes/linux-x64/native/libcloudlicenses.so"), (code, output.Split(" from ")[0]));
    }

    private static async Task AnErrorThatLeavesUsingIsACrash(Server server)
    {
        using LicenseClient client = server.Connect();
        await Throws<FormatException>(() => Work(client.Checkout(new("alice")), new FormatException()).GetAwaiter().GetResult());
        await Until(() => server.Count("crash") == 1);
        client.Checkout(new("alice"));
        await Throws<FormatException>(() => Work(client, new FormatException()).GetAwaiter().GetResult());
        await Until(() => server.Count("crash") == 2);
    }

    private static async Task CancellationsAndCaughtErrorsAreNone(Server server)
    {
        using LicenseClient client = server.Connect();
        await Throws<OperationCanceledException>(() => ThrowThrough(new OperationCanceledException(), client.Checkout(new("alice")).Dispose));
        using (client.Checkout(new("alice")))
        {
            try
            {
                throw new FormatException();
            }
            catch (FormatException)
            {
                using LicenseClient other = server.Connect();
                other.Checkout(new("bob"));
            }
        }
        await Until(() => server.Count("return") + server.Count("crash") == 3);
        Equal(0, server.Count("crash"));
    }

    private static async Task AnHttpTimeoutIsACrash(Server server)
    {
        using LicenseClient client = server.Connect();
        var timeout = new TaskCanceledException("HttpClient.Timeout has elapsed", new TimeoutException());
        await Throws<TaskCanceledException>(() => ThrowThrough(timeout, client.Checkout(new("alice")).Dispose));
        await ReturnedAsCrashed(server);
    }

    private static async Task ASwallowedCancellationHidesNoError(Server server)
    {
        using LicenseClient client = server.Connect();
        Lease lease = client.Checkout(new("alice"));
        await Throws<FormatException>(() => ThrowThrough(new FormatException(), () =>
        {
            try
            {
                throw new OperationCanceledException();
            }
            catch (OperationCanceledException)
            {
            }
            lease.Dispose();
        }));
        await ReturnedAsCrashed(server);
    }

    private static async Task ReturnSeesAPassingError(Server server)
    {
        using LicenseClient client = server.Connect();
        await Throws<FormatException>(() => ThrowThrough(new FormatException(), client.Checkout(new("alice")).Return));
        await ReturnedAsCrashed(server);
    }

    private static async Task ReturnedAsCrashed(Server server)
    {
        await Until(() => server.Count("return") + server.Count("crash") > 0);
        Equal((1, 0), (server.Count("crash"), server.Count("return")));
    }

    private static object ThrowThrough(Exception error, Action cleanup)
    {
        try
        {
            throw error;
        }
        finally
        {
            cleanup();
        }
    }

    private static async Task<object> Work(IDisposable held, Exception error)
    {
        using (held)
        {
            await Task.Yield();
            return await Task.FromException<object>(error);
        }
    }

    private static async Task UnhandledInsideUsing(Server server)
    {
        Equal((134, "held: False"), await RunChild(server, withLibrary: true, end: "error"));
        Equal((1, 0), (server.Count("crash"), server.Count("return")));
    }

    private static async Task UnhandledWithOwnReturn(Server server)
    {
        Equal((134, "held: True"), await RunChild(server, withLibrary: true, end: "own return"));
        Equal((1, 0), (server.Count("crash"), server.Count("return")));
    }

    private static int Child(string url, string folder, string end)
    {
        try
        {
            using LicenseClient client = Server.Connect(url, folder, returnAtExit: end != "own return");
            using Lease lease = client.Checkout(new("alice"));
            if (end != "exit")
            {
                AppDomain.CurrentDomain.UnhandledException += (_, _) =>
                {
                    Console.Write($"held: {lease.IsHeld}");
                    client.Dispose();
                };
                var thread = new Thread(() => throw new FormatException());
                thread.Start();
                thread.Join();
            }
            client.Checkout(Queued(_ => Environment.Exit(7)));
        }
        catch (ConfigException error)
        {
            Console.Write(error.Message);
        }
        return 1;
    }

    private static async Task<(int, string)> RunChild(Server server, bool withLibrary, string end = "exit")
    {
        var start = new ProcessStartInfo(Environment.ProcessPath!, [typeof(Tests).Assembly.Location, server.Url, server.Folder, end])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            WorkingDirectory = server.Folder, // for a core dump
        };
        if (!withLibrary)
        {
            start.Environment.Remove("LD_LIBRARY_PATH");
        }
        using Process child = Process.Start(start)!;
        string output = await child.StandardOutput.ReadToEndAsync();
        await child.WaitForExitAsync();
        return (child.ExitCode, output);
    }

    private static CheckoutRequest Queued(Action<Waiting> onWaiting) => new("bob") { Wait = Patience, OnWaiting = onWaiting };

    private static void Collect()
    {
        GC.Collect();
        GC.WaitForPendingFinalizers();
        GC.Collect();
    }

    private static async Task Until(Func<bool> condition)
    {
        using var limit = new CancellationTokenSource(Patience);
        while (!condition())
        {
            await Task.Delay(10, limit.Token);
        }
    }

    private static void Equal<T>(T want, T got)
    {
        if (!EqualityComparer<T>.Default.Equals(want, got))
        {
            throw new InvalidOperationException($"got {got}, want {want}");
        }
    }

    private static async Task<T> Throws<T>(Func<object> call) where T : Exception
    {
        try
        {
            await Task.Factory.StartNew(call, TaskCreationOptions.LongRunning);
        }
        catch (T error)
        {
            return error;
        }
        throw new InvalidOperationException($"got no {typeof(T).Name}");
    }
}
