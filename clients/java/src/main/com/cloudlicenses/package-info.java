/** Checks seats out of a cloudlicenses server, keeps them alive and returns them. */
package com.cloudlicenses;
