# One search on four pods, of which the first leads. The claim `quorate` has your project, and gets the checkpoints.
# The secret `quorate` has the key QUORATE_SECRET.
apiVersion: v1
kind: Service
metadata: { name: quorate }
spec: { clusterIP: None, selector: { job-name: search } }
---
apiVersion: batch/v1
kind: Job
metadata: { name: search }
spec:
  completionMode: Indexed
  completions: 4
  parallelism: 4
  backoffLimit: 0
  template:
    spec:
      subdomain: quorate
      restartPolicy: Never
      terminationGracePeriodSeconds: 600 # time for the last checkpoint
      volumes: [{ name: project, persistentVolumeClaim: { claimName: quorate } }]
      containers:
        - name: quorate
          image: your-image
          workingDir: /mnt
          volumeMounts: [{ name: project, mountPath: /mnt }]
          envFrom: [{ secretRef: { name: quorate } }]
          command: [sh, -c]
          args:
            - |
              [ "$JOB_COMPLETION_INDEX" = 0 ] || exec quorate worker --listen 0.0.0.0 --load model.py
              printf 'search-%s.quorate\n' 1 2 3 > hosts.txt
              mkdir -p saved
              exec quorate check model.py --search full --hosts hosts.txt --resume saved
