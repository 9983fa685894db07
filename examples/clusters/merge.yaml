# Merges the shares of shares.yaml. The job fails if the growth has found a violation.
apiVersion: batch/v1
kind: Job
metadata: { name: merge }
spec:
  backoffLimit: 0
  template:
    spec:
      restartPolicy: Never
      volumes: [{ name: project, persistentVolumeClaim: { claimName: quorate } }]
      containers:
        - name: quorate
          image: your-image
          workingDir: /mnt
          volumeMounts: [{ name: project, mountPath: /mnt }]
          command: [quorate, report, merge, shares, --load, model.py, --output, json=report.json]
