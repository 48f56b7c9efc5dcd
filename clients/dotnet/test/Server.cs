using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.Json.Nodes;
using CloudLicenses;

/// <summary>Grants every checkout, queues every wait, and notes what it was asked.</summary>
internal sealed class Server : IDisposable
{
    private readonly TcpListener listener = new(IPAddress.Loopback, 0);
    private readonly ConcurrentQueue<string> seen = new();
    private readonly DirectoryInfo folder = Directory.CreateTempSubdirectory();

    public Server()
    {
        listener.Start();
        _ = Task.Run(Accept);
    }

    /// <summary>Makes heartbeats end their leases.</summary>
    public bool Released { get; set; }

    /// <summary>Holds the replies to checkouts back.</summary>
    public Task Grants { get; set; } = Task.CompletedTask;

    public string Url => $"http://{listener.LocalEndpoint}";

    public string Folder => folder.FullName;

    public static LicenseClient Connect(string url, string folder, bool returnAtExit = true) =>
        new(new() { ServerUrl = url, ApiKey = "clsk_test", ProductId = "cad", LeaseDir = folder, Separate = true, ReturnAtExit = returnAtExit });

    public LicenseClient Connect() => Connect(Url, Folder);

    /// <summary>Counts "checkout", "heartbeat", "return", "crash" or "leave".</summary>
    public int Count(string operation) => seen.Count(name => name == operation);

    public void Dispose()
    {
        listener.Dispose();
        folder.Delete(recursive: true);
    }

    private async Task Accept()
    {
        while (true) // until the listener is disposed
        {
            _ = Serve(await listener.AcceptTcpClientAsync());
        }
    }

    private async Task Serve(TcpClient connection)
    {
        using (connection)
        {
            // In Latin-1, a character is a byte.
            using var reader = new StreamReader(connection.GetStream(), Encoding.Latin1);
            string[] start = (await reader.ReadLineAsync())!.Split(' ');
            char[] body = [];
            while (await reader.ReadLineAsync() is { Length: > 0 } header)
            {
                if (header.StartsWith("Content-Length:", StringComparison.OrdinalIgnoreCase))
                {
                    body = new char[int.Parse(header.Split(':')[1])];
                }
            }
            if (body.Length > 0)
            {
                await reader.ReadBlockAsync(body);
            }
            string operation = start[0] == "DELETE" ? "leave" : start[1].Split('/')[^1];
            seen.Enqueue(new string(body).Contains("\"crashed\"") ? "crash" : operation);
            (int status, string reply) = await Answer(operation, Encoding.Latin1.GetBytes(body));
            await connection.GetStream().WriteAsync(Encoding.UTF8.GetBytes(
                $"HTTP/1.1 {status} -\r\nConnection: close\r\nContent-Length: {Encoding.UTF8.GetByteCount(reply)}\r\n\r\n{reply}"));
        }
    }

    private async Task<(int, string)> Answer(string operation, byte[] body)
    {
        string now = DateTime.UtcNow.ToString("s") + "Z", end = DateTime.UtcNow.AddMinutes(5).ToString("s") + "Z";
        switch (operation)
        {
            case "leave":
                return (204, "");
            case "return":
                return (200, $$"""{"lease_id": "lease-1", "returned_at": "{{now}}"}""");
            case "heartbeat" when Released:
                return (410, """{"code": "lease_released", "detail": "released"}""");
            case "heartbeat":
                return (200, $$"""{"lease_id": "lease-1", "expires_at": "{{end}}"}""");
        }
        JsonNode request = JsonNode.Parse(body)!;
        if (request["wait_seconds"] != null)
        {
            return (202, """{"ticket_id": "ticket-1", "place": 3, "estimated_wait_seconds": 90}""");
        }
        await Grants;
        return (201, $$"""
            {"lease_id": "lease-1", "product_id": "cad", "user": {{request["user"]!.ToJsonString()}}, "type": "commit", "count": 1,
             "issued_at": "{{now}}", "expires_at": "{{end}}", "heartbeat_seconds": 1}
            """);
    }
}
