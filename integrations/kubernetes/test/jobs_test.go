package test

import (
	"errors"
	"testing"

	"github.com/stretchr/testify/require"
	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// TestJobs checks what the chart makes of its values. test/vm runs the jobs.
func TestJobs(t *testing.T) {
	t.Parallel()
	const namespace = "jobs"
	require.NoError(t, kube.Create(ctx, restricted(namespace)))
	upgrade := func(values string) error {
		return helm("upgrade", "--install", "lic", "../charts/cloudlicenses", "--namespace="+namespace,
			"--set=domain=example.com,backup.s3=s3://bucket/licenses,backup.envSecret=s3,"+values)
	}
	var set appsv1.StatefulSet
	var backup, verify batchv1.CronJob
	read := func() error {
		named := func(name string) client.ObjectKey { return client.ObjectKey{Namespace: namespace, Name: name} }
		return errors.Join(kube.Get(ctx, named("lic"), &set), kube.Get(ctx, named("lic-backup"), &backup), kube.Get(ctx, named("lic-verify"), &verify))
	}

	isAdmitted := func(job batchv1.JobSpec) {
		pod := &corev1.Pod{Namespace: namespace, Name: "job", Spec: job.Template.Spec}
		require.NoError(t, kube.Create(ctx, pod, client.DryRunAll), "the namespace takes only restricted pods")
	}

	require.NoError(t, kube.Create(ctx, &corev1.ServiceAccount{Namespace: namespace, Name: "role"}))
	require.NoError(t, upgrade("backup.serviceAccountName=role"))
	require.NoError(t, read())
	for _, job := range []batchv1.CronJobSpec{backup.Spec, verify.Spec} {
		isAdmitted(job.JobTemplate.Spec)
		require.False(t, *job.Suspend)
		require.Equal(t, new(int64(6*60*60)), job.JobTemplate.Spec.ActiveDeadlineSeconds)
		require.Equal(t, batchv1.AllowConcurrent, job.ConcurrencyPolicy, "a job that hangs must not block the next")
		require.NotSubset(t, job.JobTemplate.Spec.Template.Labels, set.Spec.Selector.MatchLabels, "a job's pod must not count as a node")
	}
	pod := backup.Spec.JobTemplate.Spec.Template.Spec
	require.Equal(t, "role", pod.ServiceAccountName)
	require.Equal(t, "s3", pod.Containers[0].EnvFrom[0].SecretRef.Name)
	require.Subset(t, pod.Containers[0].Args, []string{
		"--to=s3://bucket/licenses",
		"--admin=https://lic-0.lic-peers.jobs.svc:8081", "--admin=https://lic-1.lic-peers.jobs.svc:8081", "--admin=https://lic-2.lic-peers.jobs.svc:8081",
	})

	require.NoError(t, upgrade("maintenance.mode=stop,backup.activeDeadlineSeconds=600"))
	require.NoError(t, read())
	require.Zero(t, *set.Spec.Replicas)
	require.True(t, *backup.Spec.Suspend)
	require.Equal(t, new(int64(600)), backup.Spec.JobTemplate.Spec.ActiveDeadlineSeconds)

	require.NoError(t, upgrade("maintenance.mode=restore,maintenance.backup=20200101T000000.000Z"))
	var jobs batchv1.JobList
	require.NoError(t, kube.List(ctx, &jobs, client.InNamespace(namespace)))
	require.Len(t, jobs.Items, 1)
	isAdmitted(jobs.Items[0].Spec)
	require.Contains(t, jobs.Items[0].Spec.Template.Spec.Containers[0].Args, "--backup=20200101T000000.000Z")

	old := &corev1.PersistentVolumeClaim{Namespace: namespace, Name: "data-lic-2", Spec: set.Spec.VolumeClaimTemplates[0].Spec}
	require.NoError(t, kube.Create(ctx, old))
	require.ErrorContains(t, upgrade("maintenance.mode=restore"), "data-lic-2 still exists")
}
