// The application that the conformance suite runs: see clients/conformance/README.md.
using System.Collections.Concurrent;
using System.Text;
using System.Text.Json.Nodes;
using CloudLicenses;

internal static class Driver
{
    private static readonly Stream Output = Console.OpenStandardOutput();
    private static readonly ConcurrentDictionary<int, Lease> Leases = new();
    private static readonly ConcurrentDictionary<int, CancellationTokenSource> Cancelers = new();
    private static LicenseClient? client;
    private static TokenVerifier? verifier;

    private static LicenseClient Client => client ?? throw new InvalidOperationException("no client is open");

    private static void Main()
    {
        using var input = new StreamReader(Console.OpenStandardInput(), Encoding.UTF8);
        while (input.ReadLine() is string line)
        {
            JsonNode command = JsonNode.Parse(line)!;
            if ((string?)command["op"] == "end")
            {
                Environment.Exit((string?)command["by"] == "error" ? throw new InvalidOperationException("the application has failed") : 3);
            }
            new Thread(() => Answer(command)).Start(); // the program ends after the last of them
        }
    }

    private static void Answer(JsonNode command)
    {
        var line = new JsonObject { ["id"] = (int)command["id"]! };
        try
        {
            line["ok"] = Perform(command);
        }
        catch (LicenseException error)
        {
            line["error"] = Describe(error);
        }
        catch (OperationCanceledException error)
        {
            line["error"] = new JsonObject { ["kind"] = "canceled", ["message"] = error.Message };
        }
        Say(line);
    }

    private static void Say(JsonObject line)
    {
        byte[] text = Encoding.UTF8.GetBytes(line.ToJsonString() + "\n");
        lock (Output)
        {
            Output.Write(text);
        }
    }

    private static JsonObject Perform(JsonNode command)
    {
        string? product = (string?)command["product_id"];
        TimeSpan duration = TimeSpan.FromSeconds((long?)command["seconds"] ?? 0);
        Lease Named() => Leases[(int)command["lease"]!];
        switch ((string?)command["op"])
        {
            case "open":
                return Open(command);
            case "checkout":
                return Checkout(command);
            case "verify":
                return Verify(command);
            case "state":
                return WithState(Named(), new() { ["id"] = Named().Id, ["lost"] = Named().Loss != null });
            case "borrow":
                return Describe(Client.Borrow(RequestOf(command), duration));
            case "borrowed":
                return Describe(Client.GetBorrowed(product));
            case "extend":
                BorrowedSeat seat = Client.GetBorrowed(product);
                seat.Extend(duration);
                return Describe(seat);
            case "return":
                Named().Return();
                return [];
            case "return_id":
                Client.Return((string)command["lease_id"]!);
                return [];
            case "return_borrowed":
                Client.ReturnBorrowed(product);
                return [];
            case "cancel":
                Cancelers[(int)command["lease"]!].Cancel();
                return [];
            case "idle":
                Named().SetIdle((bool)command["idle"]!);
                return [];
            default:
                throw new InvalidOperationException($"no such op: {command["op"]}");
        }
    }

    private static TimeSpan Millis(JsonNode? value) => TimeSpan.FromMilliseconds((long?)value ?? 0);

    private static void AddAll(IList<string> list, JsonNode? values)
    {
        foreach (JsonNode? value in values?.AsArray() ?? [])
        {
            list.Add((string)value!);
        }
    }

    private static JsonObject Open(JsonNode command)
    {
        var options = new LicenseClientOptions
        {
            ServerUrl = (string?)command["server_url"],
            ApiKey = (string?)command["api_key"],
            ProductId = (string?)command["product_id"],
            VendorId = (string?)command["vendor_id"],
            RootKey = (string?)command["root_key"],
            Version = (string?)command["version"],
            LeaseDir = (string?)command["lease_dir"],
            Hostname = (string?)command["hostname"],
            LibVersion = (string?)command["lib_version"],
            Separate = (bool?)command["separate"] ?? false,
            ReturnAtExit = (bool?)command["return_at_exit"] ?? true,
            Timeout = Millis(command["timeout_ms"]),
            AttemptTimeout = Millis(command["attempt_timeout_ms"]),
            GracePeriod = Millis(command["grace_ms"]),
            CaFile = (string?)command["ca_file"],
            ClientCert = (string?)command["client_cert"],
            ClientKey = (string?)command["client_key"],
        };
        AddAll(options.Endpoints, command["endpoints"]);
        client = new LicenseClient(options);
        verifier = new TokenVerifier(client);
        if (!options.ReturnAtExit)
        {
            AppDomain.CurrentDomain.ProcessExit += (_, _) =>
            {
                Thread.Sleep(TimeSpan.FromSeconds(2)); // the work
                Client.Dispose();
            };
        }
        return new() { ["application"] = client.Application };
    }

    private static CheckoutRequest RequestOf(JsonNode command)
    {
        var request = new CheckoutRequest((string?)command["user"] ?? LicenseClient.LoginName())
        {
            ProductId = (string?)command["product_id"],
            VendorId = (string?)command["vendor_id"],
            Count = (int?)command["count"] ?? 1,
            Version = (string?)command["version"],
            Ttl = TimeSpan.FromSeconds((long?)command["ttl_seconds"] ?? 0),
            AllowOverage = (bool?)command["allow_overage"],
            Token = (bool?)command["token"] ?? false,
            NoBorrowed = (bool?)command["no_borrowed"] ?? false,
            Metadata = command["metadata"]?.ToJsonString(),
            IdempotencyKey = (string?)command["idempotency_key"],
            Project = (string?)command["project"],
            Wait = Millis(command["wait_ms"]),
        };
        AddAll(request.Fallbacks, command["fallbacks"]);
        foreach (JsonNode? item in command["with"]?.AsArray() ?? [])
        {
            request.With.Add(new((string)item!["product_id"]!, (int?)item["count"] ?? 1, (string?)item["version"]));
        }
        return request;
    }

    private static JsonObject Checkout(JsonNode command)
    {
        CheckoutRequest request = RequestOf(command);
        JsonArray places = [];
        request.OnWaiting = waiting =>
        {
            if (places.Count == 0 || (int)places[^1]! != waiting.Place)
            {
                places.Add((JsonNode)waiting.Place);
            }
        };
        int id = (int)command["id"]!;
        Cancelers[id] = new();
        Lease lease = Leases[id] = Client.CheckoutAsync(request, Cancelers[id].Token).GetAwaiter().GetResult();
        lease.Lost.Register(() => Say(new() { ["lost"] = id, ["error"] = Describe(lease.Loss!) }));
        return WithState(lease, new()
        {
            ["id"] = lease.Id,
            ["license_id"] = lease.LicenseId,
            ["product_id"] = lease.ProductId,
            ["user"] = lease.User,
            ["type"] = lease.Type,
            ["count"] = lease.Count,
            ["overage_count"] = lease.OverageCount,
            ["shared_count"] = lease.SharedCount,
            ["replayed"] = lease.Replayed,
            ["borrowed"] = lease.Borrowed,
            ["borrowed_skipped"] = lease.BorrowedSkipped ?? "",
            ["places"] = places,
            ["units"] = lease.Units,
            ["pool_product_id"] = lease.PoolProductId,
            ["with"] = Describe(lease.With, part => new() { ["id"] = part.LeaseId, ["license_id"] = part.LicenseId, ["overage_count"] = part.OverageCount }),
        });
    }

    private static JsonObject WithState(Lease lease, JsonObject state)
    {
        state["attributes"] = Describe(lease.Attributes);
        state["refusal"] = (lease.Refusal as RefusedException)?.Code ?? "";
        state["license_ends_at"] = $"{lease.LicenseEndsAt:yyyy-MM-ddTHH:mm:ssZ}";
        state["grace_ends_at"] = $"{lease.GraceEndsAt:yyyy-MM-ddTHH:mm:ssZ}";
        if (lease.Token is string token)
        {
            state["token"] = token;
        }
        return state;
    }

    private static JsonObject Verify(JsonNode command)
    {
        string? issuer = (string?)command["issuer"];
        using TokenVerifier? own = (string?)command["root_key"] is string root
            ? TokenVerifier.WithRootKey(root, (string?)command["vendor_id"] ?? "", issuer)
            : command["keys"] is JsonObject keys ? new TokenVerifier(issuer ?? "", keys.ToDictionary(key => key.Key, key => (string)key.Value!))
            : issuer != null ? new TokenVerifier(Client, issuer) : null;
        Claims claims = (own ?? verifier!).Verify((string)command["token"]!);
        return new()
        {
            ["lease_id"] = claims.LeaseId,
            ["user"] = claims.User,
            ["issuer"] = claims.Issuer,
            ["license_id"] = claims.LicenseId,
            ["product_id"] = claims.ProductId,
            ["type"] = claims.Type,
            ["count"] = claims.Count,
            ["fingerprint"] = claims.Fingerprint,
            ["attributes"] = Describe(claims.Attributes),
            ["with"] = Describe(claims.With, part => new() { ["lease_id"] = part.LeaseId }),
        };
    }

    private static JsonObject Describe(IReadOnlyDictionary<string, string> attributes) =>
        new(attributes.Select(entry => KeyValuePair.Create(entry.Key, (JsonNode?)entry.Value)));

    private static JsonArray Describe(IReadOnlyList<JobPart> parts, Func<JobPart, JsonObject> begin)
    {
        JsonArray all = [];
        foreach (JobPart part in parts)
        {
            JsonObject json = begin(part);
            json["product_id"] = part.ProductId;
            json["count"] = part.Count;
            json["attributes"] = Describe(part.Attributes);
            all.Add((JsonNode)json);
        }
        return all;
    }

    private static JsonObject Describe(BorrowedSeat seat)
    {
        using (seat)
        {
            return new()
            {
                ["id"] = seat.Id,
                ["product_id"] = seat.ProductId,
                ["user"] = seat.User,
                ["count"] = seat.Count,
                ["attributes"] = Describe(seat.Attributes),
                ["remaining_seconds"] = (long)seat.Remaining.TotalSeconds,
            };
        }
    }

    private static JsonObject Describe(LicenseException error)
    {
        JsonObject json = error switch
        {
            RefusedException refusal => new()
            {
                ["kind"] = "refused",
                ["type"] = refusal.GetType().Name,
                ["code"] = refusal.Code,
                ["status"] = refusal.Status,
                ["detail"] = refusal.Detail,
                ["request_id"] = refusal.RequestId,
                ["retryable"] = refusal.Retryable,
                ["product_id"] = refusal.ProductId,
            },
            UnfinishedException call => new() { ["kind"] = "unfinished", ["unknown"] = call.Unknown, ["idempotency_key"] = call.IdempotencyKey },
            LapsedException => new() { ["kind"] = "lapsed" },
            ConfigException => new() { ["kind"] = "config" },
            NotBorrowedException => new() { ["kind"] = "not_borrowed" },
            TokenExpiredException => new() { ["kind"] = "token_expired" },
            TokenNotYetException => new() { ["kind"] = "token_not_yet" },
            TokenIssuerException => new() { ["kind"] = "token_issuer" },
            TokenException => new() { ["kind"] = "token" },
            _ => new() { ["kind"] = "system" },
        };
        json["message"] = error.Message;
        return json;
    }
}
