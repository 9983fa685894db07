# Four shares of a growth. The claim `quorate` has your project, and must be ReadWriteMany.
apiVersion: batch/v1
kind: Job
metadata: { name: shares }
spec:
  completionMode: Indexed
  completions: 4
  parallelism: 4
  # A share fails only if it has written no file, so a retry loses nothing.
  backoffLimit: 8
  template:
    spec:
      restartPolicy: Never
      volumes: [{ name: project, persistentVolumeClaim: { claimName: quorate } }]
      containers:
        - name: quorate
          image: your-image
          workingDir: /mnt
          volumeMounts: [{ name: project, mountPath: /mnt }]
          resources: { limits: { cpu: "4", memory: 8Gi } }
          # Kubernetes gives a pod its index, but not the number of completions.
          env: [{ name: JOB_COMPLETIONS, value: "4" }]
          command: [quorate, check, model.py, --grow, --work, "600", --share, auto]
