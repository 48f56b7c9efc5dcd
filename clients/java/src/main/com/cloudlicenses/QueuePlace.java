package com.cloudlicenses;

import java.time.Duration;
import java.util.Optional;

/**
 * Where a checkout stands in the queue.
 *
 * @param number 1 for the next to be served
 * @param estimatedWait empty until the server has seen how long leases last
 */
public record QueuePlace(int number, Optional<Duration> estimatedWait) {}
