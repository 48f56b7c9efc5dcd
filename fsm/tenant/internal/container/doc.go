// Package container has the sorted lists, queues and map functions of the tenant machine. None of them depends on the order of a map.
package container
